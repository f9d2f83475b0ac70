package policy

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/files/regularfile"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
)

// Loading continues after an invalid declaration, so that one load finds many errors. An uncaught Lua error stops the file.

// A LoadError is one error in a policy file.
type LoadError struct {
	File string

	// Line is counted from 1. It is 0 if the error does not belong to a particular line.
	Line int

	// Text says what is wrong, and what to write instead.
	Text string

	// excerpt shows the line of source code, with a marker under the offending part. It may be empty.
	excerpt string

	// row describes the row of a CSV file that the code was working on. It may be empty.
	row string
}

// String formats the error with its position, as in "policy.lua:12: unknown field ...".
func (m LoadError) String() string {
	text := m.Text
	if m.row != "" {
		text += " (" + m.row + ")"
	}
	if m.Line == 0 {
		return m.File + ": " + text
	}
	return fmt.Sprintf("%s:%d: %s", m.File, m.Line, text)
}

// LoadErrors is the error for a policy that cannot be loaded.
type LoadErrors struct {
	// List holds all errors that were found, sorted by file and line.
	List []LoadError

	// Files are the other files that the policy read or tried to read. Loading it again is pointless until the policy
	// or one of these files has changed.
	Files []regularfile.FolderFile

	// NoServices is true if the file has run to its end without calling virtual_server or data.follow.
	NoServices bool
}

// maxRepeats is how often a message may occur in one file before all its occurrences are collapsed into one line.
const maxRepeats = 5

// collapsed returns the errors to print. A message that occurs more than [maxRepeats] times in a file, as is common in
// generated files, appears only once with a count, so that it does not bury the others.
func (m *LoadErrors) collapsed() []LoadError {
	type message struct{ file, text string }
	counts := map[message]int{}
	for _, mistake := range m.List {
		counts[message{mistake.File, mistake.Text}]++
	}

	var list []LoadError
	isCollapsed := map[message]bool{}
	for _, mistake := range m.List {
		key := message{mistake.File, mistake.Text}
		if isCollapsed[key] {
			continue
		}
		if counts[key] > maxRepeats {
			mistake.Text += fmt.Sprintf(" (the same error occurs %d more times)", counts[key]-1)
			isCollapsed[key] = true
		}
		list = append(list, mistake)
	}
	return list
}

// Error returns one line for each error. An error that is repeated many times gets a single line with a count.
func (m *LoadErrors) Error() string {
	var lines []string
	for _, mistake := range m.collapsed() {
		lines = append(lines, mistake.String())
	}
	return strings.Join(lines, "\n")
}

// Excerpts is like Error, but follows each error with its line of source code and a marker under the offending part.
func (m *LoadErrors) Excerpts() string {
	var b strings.Builder
	for i, mistake := range m.collapsed() {
		if i > 0 {
			b.WriteString("\n")
		}
		fmt.Fprintln(&b, mistake)
		if mistake.excerpt != "" {
			fmt.Fprintln(&b, mistake.excerpt)
		}
	}
	return b.String()
}

// sortAndDeduplicate sorts the errors by file and line, and removes duplicates, such as a loop in the policy produces.
func (m *LoadErrors) sortAndDeduplicate() {
	slices.SortStableFunc(m.List, func(a, b LoadError) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	seen := map[LoadError]bool{}
	m.List = slices.DeleteFunc(m.List, func(mistake LoadError) bool {
		// If all rows of a CSV file cause the same error, the first row stands for them.
		mistake.row = ""
		isDuplicate := seen[mistake]
		seen[mistake] = true
		return isDuplicate
	})
}

// An errorReporter records the errors of a policy while it loads, each with its position and an excerpt of its line.
// Loading continues after an error, so that the user learns of all of them at once. The VM lock guards it.
type errorReporter struct {
	rt          *runtime
	translation *translation

	// files and mistakes point into the [draft], so that a rollback also removes the errors since its checkpoint.
	files    *compiledFiles
	mistakes *LoadErrors
}

// errorf records an error in the call at a position.
func (r *errorReporter) errorf(at host.Position, format string, values ...any) {
	r.pathErrorf(at, nil, format, values...)
}

// fieldErrorf is like [errorReporter.errorf], but points to one field of the table that was passed to the call.
func (r *errorReporter) fieldErrorf(at host.Position, field, format string, values ...any) {
	r.pathErrorf(at, []string{field}, format, values...)
}

// pathErrorf is like [errorReporter.fieldErrorf] for a field in nested tables. Each element of path is the name of a
// field or the index of an item.
func (r *errorReporter) pathErrorf(at host.Position, path []string, format string, values ...any) {
	L := r.rt.VM.State().G.CurrentThread
	m := LoadError{File: r.rt.Name, Text: fmt.Sprintf(format, values...), row: host.CSVIndexOf(L).InUse(L)}
	column := unknownColumn
	if chunk := r.files.find(at.File); chunk != nil {
		m.File = at.File
		m.Line, column = fieldPosition(chunk, at.Line, path)
	}
	r.add(m, column)
}

// fieldPosition returns the line and column of a field in the table of the call in line callLine. If the field is not
// written literally there, it returns the position of the nearest enclosing field that is, or else that of the call.
func fieldPosition(chunk *compile.Chunk, callLine int, path []string) (line, column int) {
	// Package args and the library's Lua code both give the index of an item as a string of digits.
	steps := make([]any, len(path))
	for i, name := range path {
		steps[i] = name
		if index, err := strconv.Atoi(name); err == nil {
			steps[i] = index
		}
	}
	for depth := len(steps); depth > 0; depth-- {
		if line, column, ok := chunk.FieldLine(callLine, steps[:depth]...); ok {
			return line, column
		}
	}
	return callLine, unknownColumn
}

// finishTable records the errors that were found while reading a table, and reports whether there were none. Call it
// after reading all fields, because a field that was not read counts as unknown.
func (r *errorReporter) finishTable(at host.Position, f *args.Fields) bool {
	f.Suggest(r.translation.keywords[at])
	mistakes := f.Done()
	for _, m := range mistakes {
		r.pathErrorf(at, m.Path, "%s", m.Text)
	}
	return len(mistakes) == 0
}

// finishCall is like [errorReporter.finishTable] for a Lua function that can also be called after the policy has
// loaded. It then raises the errors in the table as one Lua error, which refers to the function as funcName.
func (r *errorReporter) finishCall(L *lua.LState, at host.Position, funcName string, f *args.Fields) {
	if r.rt.Loading.Load() {
		r.finishTable(at, f)
		return
	}
	mistakes := f.Done()
	if len(mistakes) > 0 {
		raiseVerbatim(L, fmt.Sprintf("%v: %s: %s", at, funcName, args.Join(mistakes)))
	}
}

// unknownColumn stands for the column of an error that concerns a whole line.
const unknownColumn = 0

// add records an error with an excerpt of its line, in which a marker points to the column.
func (r *errorReporter) add(m LoadError, column int) {
	if chunk := r.files.find(m.File); chunk != nil {
		m.excerpt = chunk.Excerpt(m.Line, column)
		m.Text += chunk.CommentHint(m.Line)
	}
	r.mistakes.List = append(r.mistakes.List, m)
}

// addAll records errors that already have their positions and excerpts.
func (r *errorReporter) addAll(mistakes *LoadErrors) {
	r.mistakes.List = append(r.mistakes.List, mistakes.List...)
}

// reportRunError records a Lua error that has ended the run of the file.
func (r *errorReporter) reportRunError(err error) {
	if errors.Is(err, errAlreadyReported) {
		return
	}
	m := LoadError{File: r.rt.Name, Text: err.Error()}
	var luaErr *vm.Error
	if errors.As(err, &luaErr) && luaErr.Line > 0 {
		m = LoadError{File: luaErr.File, Line: luaErr.Line, Text: luaErr.Message}
	}
	m.row = host.CSVIndexOf(r.rt.VM.State()).AtError()
	r.add(m, unknownColumn)
}

// reportRepeatedFields reports fields that appear twice in one table, where Lua would silently drop the first value.
func (r *errorReporter) reportRepeatedFields() {
	for _, chunk := range *r.files {
		for _, repeat := range chunk.Repeats() {
			text := fmt.Sprintf("field %q is already set in line %d", repeat.Name, repeat.First)
			if repeat.Name == "check" {
				text += " (several checks are a list: check = { check.tcp {}, check.http {} })"
			}
			r.add(LoadError{File: chunk.Name(), Line: repeat.Line, Text: text}, repeat.Column)
		}
	}
}

// hasErrorAt reports whether an error was already recorded for a line.
func (r *errorReporter) hasErrorAt(at host.Position) bool {
	return slices.ContainsFunc(r.mistakes.List, func(m LoadError) bool {
		return m.File == at.File && m.Line == at.Line
	})
}

// reportFromLibrary implements mistake(AT, TEXT, FIELD, ...), which records an error in the call at AT. The optional
// FIELD arguments are the path to the offending field in the table of that call.
func (r *errorReporter) reportFromLibrary(L *lua.LState) int {
	at := argPosition(L, 1)
	text := L.CheckString(2)
	var path []string
	for n := 3; n <= L.GetTop(); n++ {
		path = append(path, L.CheckString(n))
	}
	r.pathErrorf(at, path, "%s", text)
	return 0
}

// withoutPosition is the level for L.Error at which Lua adds no position to the error.
const withoutPosition = 0

// raiseVerbatim raises a Lua error with a message that already has its position. L.RaiseError would add another.
func raiseVerbatim(L *lua.LState, message string) {
	L.Error(lua.LString(message), withoutPosition)
}
