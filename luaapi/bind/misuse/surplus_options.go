package misuse

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
)

// LastTable returns argument n if it is a table, and otherwise nil. It raises an error if the policy has written
// something else there. Under another name the function may be a callback that gets an index, so that is only a warning.
func LastTable(L *lua.LState, function string, n int) *lua.LTable {
	options, isTable := L.Get(n).(*lua.LTable)
	if isTable || L.GetTop() < n || !isWritten(L, n, n) {
		return options
	}
	why := "want a table of options as the last argument, got " + args.ShowType(L.Get(n))
	if keyOf(function).isCalledByName(L) {
		L.RaiseError("%s: %s", function, why)
	}
	Ignore(L, function, why)
	return nil
}

// OnlyString returns the only argument of a view's method, which gopher-luar calls without the object. It raises an
// error if the policy has written anything but a string there.
func OnlyString(L *lua.LState, method string) (text string, isString bool) {
	const objectAndArgument = 2
	argument := L.Get(1)
	s, isString := argument.(lua.LString)
	if !isString && argument != lua.LNil && writtenArguments(L) >= objectAndArgument {
		L.RaiseError("%s: want a string, got %s", method, args.ShowType(argument))
	}
	return string(s), isString
}

// ReadWithOptions reads the table of a function, to which argument n may add options, as in
// exec.run({ "ls" }, { timeout = "20s" }). The first table may be nil. A mistake in either is a Lua error.
func ReadWithOptions[T any](L *lua.LState, function string, first *lua.LTable, n int, read func(*args.Fields) T) T {
	table := first
	if options := LastTable(L, function, n); options != nil {
		if options.Len() > 0 {
			L.RaiseError("%s: want only named fields in the last table", function)
		}
		table = merged(L, first, options)
	}
	f := args.Table(L, table, function)
	value := read(f)
	f.Raise()
	return value
}

// merged returns a copy of the first table, which may be nil, with the options.
func merged(L *lua.LState, first, options *lua.LTable) *lua.LTable {
	all := L.CreateTable(0, 0)
	if first != nil {
		first.ForEach(all.RawSet)
	}
	options.ForEach(all.RawSet)
	return all
}
