package surplus

import (
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/args"
	"luavs/luaapi/internal/misuse"
)

// LastTable returns argument n if it is a table. Otherwise it returns nil, and warns if the policy has written
// something else there.
func LastTable(L *lua.LState, function string, n int) *lua.LTable {
	options, isTable := L.Get(n).(*lua.LTable)
	if !isTable && L.GetTop() >= n && isWritten(L, n, n) {
		misuse.Ignore(L, function, "want a table of options as the last argument, got "+args.ShowType(L.Get(n)))
	}
	return options
}

// OnlyString returns the only argument of a view's method, which gopher-luar calls without the object. If that is no
// string, it warns of what the policy has written there. Released versions accept any value, so it raises no error.
func OnlyString(L *lua.LState, method string) (text string, isString bool) {
	const objectAndArgument = 2
	argument := L.Get(1)
	s, isString := argument.(lua.LString)
	if !isString && argument != lua.LNil && writtenArguments(L) >= objectAndArgument {
		misuse.Ignore(L, method, "want a string, got "+args.ShowType(argument))
	}
	return string(s), isString
}

// ReadWithOptions reads the table of a function, to which argument n may add options, as in
// exec.run({ "ls" }, { timeout = "20s" }). Read must have no effects, because it may run twice.
//
// An error in the first table is a Lua error. An invalid option in the last one is left out with a warning, because
// released versions accept any value there.
func ReadWithOptions[T any](L *lua.LState, function string, first *lua.LTable, n int, read func(*args.Fields) T) T {
	table := first
	var mistakes []args.Mistake
	if options := LastTable(L, function, n); options != nil {
		f := args.Table(L, merged(L, first, options, nil), function)
		value := read(f)
		mistakes = f.Done()
		if options.Len() > 0 {
			mistakes = append(mistakes, args.Mistake{Path: []string{"1"}, Text: "want only named fields in the last table"})
		}
		if len(mistakes) == 0 {
			return value
		}
		table = merged(L, first, options, mistakes)
	}
	f := args.Table(L, table, function)
	value := read(f)
	f.Raise()
	if len(mistakes) > 0 {
		misuse.Ignore(L, function, args.Join(mistakes))
	}
	return value
}

// merged returns a copy of the first table, which may be nil, with the named options that have none of the mistakes.
// A mistake of the table as a whole rules out all options.
func merged(L *lua.LState, first, options *lua.LTable, mistakes []args.Mistake) *lua.LTable {
	all := L.CreateTable(0, 0)
	if first != nil {
		first.ForEach(all.RawSet)
	}
	options.ForEach(func(name, value lua.LValue) {
		rulesOut := func(m args.Mistake) bool { return len(m.Path) == 0 || m.Path[0] == name.String() }
		if name.Type() == lua.LTString && !slices.ContainsFunc(mistakes, rulesOut) {
			all.RawSet(name, value)
		}
	})
	return all
}
