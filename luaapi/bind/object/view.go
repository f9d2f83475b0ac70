package object

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode"

	lua "github.com/yuin/gopher-lua"
	luar "layeh.com/gopher-luar"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/misuse"
)

// View returns a read-only Lua value with the exported fields and methods of a Go struct,
// in snake case: InPackets is in_packets. Reading an unknown field raises an error, in
// which name stands for the object. A field with the tag `lua:"unwatched"` is one whose
// changes call no policy function.
func View(L *lua.LState, name string, v any) lua.LValue {
	config := luar.GetConfig(L)
	if config.FieldNames == nil {
		config.FieldNames = fieldName
		config.MethodNames = methodName
	}
	ud := luar.New(L, v).(*lua.LUserData)
	meta := ud.Metatable.(*lua.LTable)
	if meta.RawGetString("__newindex") == lua.LNil {
		closeView(L, meta, name, unwatchedFields(v))
		guardMethods(L, meta, name)
	}
	return ud
}

func fieldName(_ reflect.Type, f reflect.StructField) []string { return []string{Snake(f.Name)} }

func methodName(_ reflect.Type, m reflect.Method) []string {
	if m.Name == "String" {
		return nil // it is what tostring prints
	}
	return []string{Snake(m.Name)}
}

// Snake turns InPackets into in_packets, and JSON into json.
func Snake(name string) string {
	var b strings.Builder
	for i, r := range name {
		if i > 0 && unicode.IsUpper(r) && !unicode.IsUpper(rune(name[i-1])) {
			b.WriteByte('_')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}

func unwatchedFields(v any) (names []string) {
	for f := range reflect.Indirect(reflect.ValueOf(v)).Type().Fields() {
		if f.Tag.Get("lua") == "unwatched" {
			names = append(names, Snake(f.Name))
		}
	}
	return names
}

// closeView makes a view read-only, and unknown fields an error.
func closeView(L *lua.LState, meta *lua.LTable, name string, unwatchedNames []string) {
	names := append(Keys(meta, "fields"), Keys(meta, "methods")...)
	index := meta.RawGetString("__index").(*lua.LFunction)
	known := map[string]bool{}
	for _, n := range names {
		known[n] = true
	}
	meta.RawSetString("__index", L.NewFunction(func(L *lua.LState) int {
		field := L.Get(2)
		if !known[lua.LVAsString(field)] {
			L.RaiseError("%s has no field %s%s", name, args.Show(field), args.Hint(lua.LVAsString(field), names))
		}
		if slices.Contains(unwatchedNames, field.String()) {
			misuse.NoteUnwatched(L, field.String())
		}
		return index.GFunction(L)
	}))
	meta.RawSetString("__newindex", L.NewFunction(func(L *lua.LState) int {
		L.RaiseError("%s is read only: %s cannot be written", name, args.Show(L.Get(2)))
		return 0
	}))
	meta.RawSetString("__concat", L.NewFunction(concat))
	meta.RawSetString("__tostring", L.NewFunction(func(L *lua.LState) int {
		text := name
		if v, ok := L.CheckUserData(1).Value.(fmt.Stringer); ok {
			text = v.String()
		}
		L.Push(lua.LString(text))
		return 1
	}))
}

// guardMethods makes the methods of a view report surplus arguments.
func guardMethods(L *lua.LState, meta *lua.LTable, class string) {
	methods := meta.RawGetString("methods").(*lua.LTable)
	methods.ForEach(func(name, method lua.LValue) {
		methods.RawSet(name, misuse.GuardMethod(L, class, name.String(), method))
	})
}

// UnprintedFields returns the sorted field names of a view for which tostring prints only its kind, such as
// "stats". It returns nil for any other value.
func UnprintedFields(v lua.LValue) []string {
	ud, ok := v.(*lua.LUserData)
	if !ok {
		return nil
	}
	_, printsItself := ud.Value.(fmt.Stringer)
	meta, ok := ud.Metatable.(*lua.LTable)
	if printsItself || !ok || meta.RawGetString("fields").Type() != lua.LTTable {
		return nil
	}
	return slices.Sorted(slices.Values(Keys(meta, "fields")))
}

// Keys returns the names in a part of a metatable made by gopher-luar.
func Keys(meta *lua.LTable, part string) []string {
	var names []string
	meta.RawGetString(part).(*lua.LTable).ForEach(func(k, _ lua.LValue) {
		names = append(names, k.String())
	})
	return names
}

// StatsView returns the kernel's counters of a service or destination for Lua.
func StatsView(L *lua.LState, s ipvs.Stats) lua.LValue {
	misuse.NoteUnwatched(L, "stats")
	return View(L, "stats", s)
}
