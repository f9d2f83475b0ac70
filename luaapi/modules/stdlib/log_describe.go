package stdlib

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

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
