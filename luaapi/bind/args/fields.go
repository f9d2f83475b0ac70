package args

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// A FieldError is a mistake in a table. Its text names the field.
type FieldError struct {
	// Path leads to the field within the table: names, and the position of an
	// item of a list as a decimal number from 1. Empty for the table as a whole.
	Path []string
	Text string // one line, such as: unknown field "schedular" (did you mean "scheduler"?)
}

// Fields reads a table. Every name that is read becomes a known name.
type Fields struct {
	state *lua.LState
	table *lua.LTable
	what  string   // the function or object the table is for
	path  []string // of this table within the outermost one
	root  *Fields
	subs  map[string]*Fields // nil if there is none
	known []string           // names that were read, some more than once
	also  []string           // see [Fields.Suggest]

	list     bool // the list part has been read
	anyName  bool // the user chooses the names
	anyField bool // all fields are valid

	mistakes []FieldError // of the root only
}

// Table starts reading a table. Messages refer to the function or object that takes it as subject. A nil table
// counts as an empty one.
func Table(L *lua.LState, t *lua.LTable, subject string) *Fields {
	if t == nil {
		t = L.CreateTable(0, 0) // NewTable reserves room for 64 entries
	}
	f := &Fields{state: L, table: t, what: subject}
	f.root = f
	return f
}

// Optional starts reading argument n of the Go function that is being called:
// a table, or nil for an empty one. Anything else raises a Lua error.
func Optional(L *lua.LState, n int, what string) *Fields {
	switch v := L.Get(n).(type) {
	case *lua.LTable:
		return Table(L, v, what)
	case *lua.LNilType:
		return Table(L, nil, what)
	default:
		L.RaiseError("%s: argument %d: want a table, got %s%s", what, n, ShowType(v), ExplainSurplus(L, n))
		return nil
	}
}

// Mistake records a mistake in a field. The message begins with the field's name. An empty
// name means the table as a whole.
func (f *Fields) Mistake(name, format string, values ...any) {
	text := fmt.Sprintf(format, values...)
	path := f.path
	if name != "" {
		path = f.at(name)
	}
	if len(path) > 0 {
		text = place(path) + ": " + text
	}
	f.note(path, text)
}

// State returns the Lua thread that has the table; it may be nil.
func (f *Fields) State() *lua.LState { return f.state }

// Knows reports whether the field was read.
func (f *Fields) Knows(name string) bool { return slices.Contains(f.known, name) }

// Done returns all mistakes in the table and the tables in it, including one for each field
// that was never read. Do not read fields after it.
func (f *Fields) Done() []FieldError {
	f.noteUnknown()
	return f.root.mistakes
}

// Raise raises one Lua error with all mistakes, if there are any.
func (f *Fields) Raise() {
	if mistakes := f.Done(); len(mistakes) > 0 {
		f.state.RaiseError("%s: %s", f.what, Join(mistakes))
	}
}

// Join returns the texts of mistakes as one line.
func Join(mistakes []FieldError) string {
	texts := make([]string, len(mistakes))
	for i, m := range mistakes {
		texts[i] = m.Text
	}
	return strings.Join(texts, "; ")
}

// Observe is called with the names that a table can have, after they were read: of the function or object
// what, or of the table at path in it. It is for tests that compare them with the documentation, which set
// it before anything is read.
var Observe func(what string, path, names []string)

// noteUnknown records fields that were never read, here and in the tables below.
func (f *Fields) noteUnknown() {
	if Observe != nil {
		Observe(f.what, f.path, f.known)
	}
	if f.anyField {
		return
	}
	for _, name := range f.unknownNames() {
		path := f.at(name)
		f.note(path, fmt.Sprintf("unknown field %q%s", dotted(path), f.advice(name)))
	}
	if f.subs == nil {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(f.subs)) {
		f.subs[name].noteUnknown()
	}
}

// Suggest adds names that an error may suggest in place of an unknown field, although they are not read here.
func (f *Fields) Suggest(names []string) { f.also = names }

// advice says, in parentheses, what to write in place of an unknown field. A keyword of another tool with a
// counterpart in this table is no misspelling.
func (f *Fields) advice(name string) string {
	text, fits := Advise(name, f.known)
	similar := Hint(name, slices.Concat(f.known, f.also))
	isMisspelling := similar != "" && !fits
	if text == "" || isMisspelling {
		return similar
	}
	return " (" + text + ")"
}

// unknownNames returns the names that were never read. It records keys that are not names.
func (f *Fields) unknownNames() (names []string) {
	judged := 0
	if f.list {
		judged = f.table.MaxN()
	}
	for k := range f.keys(judged) {
		switch k := k.(type) {
		case lua.LString:
			if !f.anyName && !f.Knows(string(k)) {
				names = append(names, string(k))
			}
		case lua.LNumber:
			f.unknownItem(k)
		default:
			f.note(f.path, fmt.Sprintf("a field's name must be a string, got %s", Show(k)))
		}
	}
	slices.Sort(names)
	return names
}

// keys yields the keys of the table after the first n items of the list part, in the order of
// the source text.
func (f *Fields) keys(n int) iter.Seq[lua.LValue] {
	return func(yield func(lua.LValue) bool) {
		k := lua.LValue(lua.LNil)
		if n > 0 {
			k = lua.LNumber(n)
		}
		for k, _ = f.table.Next(k); k != lua.LNil && yield(k); k, _ = f.table.Next(k) {
		}
	}
}

// unknownItem records an item of the list part, unless List has read and checked it.
func (f *Fields) unknownItem(k lua.LNumber) {
	if f.list {
		return
	}
	path := f.at(k.String())
	f.note(path, fmt.Sprintf("%s: want only named fields here", place(path)))
}

func (f *Fields) note(path []string, text string) {
	f.root.mistakes = append(f.root.mistakes, FieldError{Path: path, Text: text})
}

// at returns the path of a field of this table.
func (f *Fields) at(name string) []string {
	return append(f.path[:len(f.path):len(f.path)], name)
}

// place names the end of a path: field "on.up", or item 2 of "check".
func place(path []string) string {
	last := len(path) - 1
	if _, err := strconv.Atoi(path[last]); err != nil {
		return fmt.Sprintf("field %q", dotted(path))
	}
	if last == 0 {
		return "item " + path[last]
	}
	return fmt.Sprintf("item %s of %q", path[last], dotted(path[:last]))
}

func dotted(path []string) string { return strings.Join(path, ".") }
