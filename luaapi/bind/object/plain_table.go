package object

import (
	"fmt"
	"slices"

	lua "github.com/yuin/gopher-lua"
)

// This file makes plain tables, and lets pairs and JSON treat a [View], such as rs.stats, as one. The objects of a
// [Class] are not plain data: their fields run code, and refer to each other.

// StringTable returns a table with the entries of a map.
func StringTable(L *lua.LState, fields map[string]string) *lua.LTable {
	t := L.CreateTable(0, len(fields))
	for name, text := range fields {
		t.RawSetString(name, lua.LString(text))
	}
	return t
}

// PlainTable returns a copy of the fields of a view, in the order of their names. For another object with members, the
// error says what to write instead. Both results are nil for all other values.
func PlainTable(L *lua.LState, v lua.LValue) (*lua.LTable, error) {
	fields, methods := Members(v)
	if len(fields)+len(methods) == 0 {
		return nil, nil
	}
	slices.Sort(fields)
	isView := L.GetMetaField(v, "fields") != lua.LNil
	if !isView {
		return nil, fmt.Errorf("this %s is an object, not a table; %s", L.GetMetaField(v, "__metatable"), advice(fields, methods))
	}
	t := L.CreateTable(0, len(fields))
	for _, name := range fields {
		t.RawSetString(name, L.GetField(v, name))
	}
	return t, nil
}

func advice(fields, methods []string) string {
	if len(fields) == 0 {
		return fmt.Sprintf("it has only methods, such as x:%s()", slices.Min(methods))
	}
	return fmt.Sprintf("name the fields that you need, as in { %[1]s = x.%[1]s }", fields[0])
}

// ExtendLoops makes pairs accept a view, and makes pairs and ipairs explain why they refuse other objects.
func ExtendLoops(L *lua.LState) {
	for name, acceptsViews := range map[string]bool{"pairs": true, "ipairs": false} {
		// The function is changed in place, because it finds its iterator in an upvalue.
		f := L.GetGlobal(name).(*lua.LFunction)
		original := f.GFunction
		f.GFunction = func(L *lua.LState) int {
			t, err := PlainTable(L, L.Get(1))
			if err != nil {
				L.RaiseError("%s: %v", name, err)
			}
			if t != nil && acceptsViews {
				L.Replace(1, t)
			}
			return original(L)
		}
	}
}
