package stdlib

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sort"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// The module log accepts any value, and describes those that have no JSON form.

// maxLogFields is how many fields are logged with a message.
const maxLogFields = 100

// newLog returns the module log. It may be used while the policy loads. Its functions accept any
// arguments, because they mostly run when something else has already failed.
func newLog(h *host.Host, L *lua.LState) *lua.LTable {
	level := func(at slog.Level) lua.LGFunction {
		return func(L *lua.LState) int {
			words, fields := logArguments(L)
			h.Log().LogAttrs(vm.Context(L), at, logMessage(L, words), logFields(L, fields)...)
			return 0
		}
	}
	return L.SetFuncs(L.CreateTable(0, 8), map[string]lua.LGFunction{
		"debug": level(slog.LevelDebug),
		"info":  level(slog.LevelInfo),
		"warn":  level(slog.LevelWarn),
		"error": level(slog.LevelError),
	})
}

// logArguments returns the values of a message, of which there is at least one, and the table after them or nil.
// It drops nil at the end, which may stand for optional fields.
func logArguments(L *lua.LState) (words []lua.LValue, fields *lua.LTable) {
	last := max(1, L.GetTop())
	for last > 1 && L.Get(last) == lua.LNil {
		last--
	}
	if t, isTable := L.Get(last).(*lua.LTable); isTable && last > 1 {
		fields = t
		last--
	}
	for n := 1; n <= last; n++ {
		words = append(words, L.Get(n))
	}
	return words, fields
}

// logMessage joins values with spaces. It adds none where the author has written one, as in log.warn("failed: ", err).
func logMessage(L *lua.LState, words []lua.LValue) string {
	message := Describe(L, words[0])
	for _, word := range words[1:] {
		if len(message) > host.MaxMessage {
			break
		}
		text := Describe(L, word)
		hasSpace := strings.HasSuffix(message, " ") || strings.HasPrefix(text, " ")
		if !hasSpace {
			message += " "
		}
		message += text
	}
	return host.Clip(message)
}

// logFields returns the fields of a table, which may be nil, sorted by name.
func logFields(L *lua.LState, t *lua.LTable) []slog.Attr {
	if t == nil {
		return nil
	}
	var attrs []slog.Attr
	left := 0
	t.ForEach(func(k, v lua.LValue) {
		if len(attrs) == maxLogFields {
			left++
			return
		}
		attrs = append(attrs, slog.Any(Describe(L, k), logValue(L, v)))
	})
	sort.Slice(attrs, func(i, j int) bool { return attrs[i].Key < attrs[j].Key })
	if left > 0 {
		attrs = append(attrs, slog.Int("fields left out", left))
	}
	return attrs
}

// logValue returns numbers and booleans as they are, and everything else as text.
func logValue(L *lua.LState, v lua.LValue) any {
	switch v := v.(type) {
	case lua.LBool:
		return bool(v)
	case lua.LNumber:
		if n, ok := args.Whole(v, -maxExact, maxExact); ok {
			return n
		}
		if size := math.Abs(float64(v)); 1e-6 < size && size < maxExact {
			return json.Number(strconv.FormatFloat(float64(v), 'f', -1, 64)) // a float64 of a time would be 1.795e+09
		}
		return float64(v)
	}
	return Describe(L, v)
}

// Describe returns what the module log writes for a value: JSON if it is a plain table, and otherwise a [description].
// It cuts the text to [host.MaxMessage].
func Describe(L *lua.LState, v lua.LValue) string {
	text := ""
	if t, ok := plainTable(L, v); ok {
		// A table without a JSON form is described. So is one with objects, whose text may be secret.
		text, _ = codecOf(L).encode(nil, t, false)
	}
	if text == "" {
		text = describe(L, v)
	}
	return host.Clip(text)
}

// maxLogDepth is how many levels of tables and objects a description shows.
const maxLogDepth = 8

// A description shows a value that has no JSON form, such as a list of servers, in the style of a Lua table.
// It stops growing once it exceeds [host.MaxMessage].
type description struct {
	state *lua.LState
	text  strings.Builder
	open  []lua.LValue // the values that enclose the current one
}

// An entry is a field, or a list item if it has no name.
type entry struct {
	name  string
	value lua.LValue
}

func describe(L *lua.LState, v lua.LValue) string {
	d := &description{state: L}
	d.add(v)
	return d.text.String()
}

func (d *description) add(v lua.LValue) {
	if t, ok := plainTable(d.state, v); ok {
		d.addEntries(v, tableEntries(d.state, t))
		return
	}
	text := printed(d.state, v)
	d.text.WriteString(text[:min(len(text), host.MaxMessage+1)])

	var fields []entry
	for _, name := range object.UnprintedFields(v) {
		// The strings and tables of a result can hold secrets: a body, headers, a URL or a program's output.
		switch value := d.state.GetField(v, name); value.(type) {
		case lua.LNumber, lua.LBool:
			fields = append(fields, entry{name, value})
		}
	}
	if len(fields) > 0 {
		d.text.WriteString(" ")
		d.addEntries(v, fields)
	}
}

func (d *description) addEntries(of lua.LValue, entries []entry) {
	if len(d.open) == maxLogDepth || slices.Contains(d.open, of) {
		d.text.WriteString("{...}")
		return
	}
	d.open = append(d.open, of)
	d.text.WriteString("{")
	for i, e := range entries {
		if d.text.Len() > host.MaxMessage {
			break
		}
		if i > 0 {
			d.text.WriteString(", ")
		}
		if e.name != "" {
			d.text.WriteString(e.name + " = ")
		}
		d.add(e.value)
	}
	d.text.WriteString("}")
	d.open = d.open[:len(d.open)-1]
}

// printed is like tostring, but raises no error if the value's __tostring does.
func printed(L *lua.LState, v lua.LValue) string {
	method, printsItself := L.GetMetaField(v, "__tostring").(*lua.LFunction)
	if !printsItself {
		return v.String()
	}
	results, err := vm.Call(L, method, v)
	if err != nil {
		return fmt.Sprintf("%s (its __tostring failed: %v)", args.Show(v), err)
	}
	return append(results, lua.LNil)[0].String()
}

// plainTable returns v if it is a table that does not print itself.
func plainTable(L *lua.LState, v lua.LValue) (*lua.LTable, bool) {
	t, ok := v.(*lua.LTable)
	return t, ok && L.GetMetaField(t, "__tostring") == lua.LNil
}

// tableEntries returns the list items of a table, and then its other fields sorted by name.
func tableEntries(L *lua.LState, t *lua.LTable) []entry {
	var items, fields []entry
	for key, value := t.Next(lua.LNil); key != lua.LNil; key, value = t.Next(key) {
		position := len(items) + 1
		if _, isItem := args.Whole(key, position, position); isItem {
			items = append(items, entry{value: value})
		} else {
			fields = append(fields, entry{host.Clip(printed(L, key)), value})
		}
		if len(items)+len(fields) == host.MaxMessage {
			break // no message has room for more
		}
	}
	vm.Work(L, len(items)+len(fields))
	slices.SortFunc(fields, func(a, b entry) int { return cmp.Compare(a.name, b.name) })
	return append(items, fields...)
}
