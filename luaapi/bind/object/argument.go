package object

import (
	"math"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
)

// ArgText returns argument n, which must be a string.
func ArgText(L *lua.LState, n int, what string) string {
	s, ok := L.Get(n).(lua.LString)
	if !ok {
		L.RaiseError("%s: argument %d: want a string, got %s", what, n, args.Show(L.Get(n)))
	}
	return string(s)
}

// TextOr returns argument n, which must be a string if it is there.
func TextOr(L *lua.LState, n int, what, def string) string {
	if L.Get(n) == lua.LNil {
		return def
	}
	return ArgText(L, n, what)
}

// ArgNumber returns argument n, which must be a number that is finite.
func ArgNumber(L *lua.LState, n int, what string) float64 {
	v, ok := L.Get(n).(lua.LNumber)
	if f := float64(v); ok && !math.IsNaN(f) && !math.IsInf(f, 0) {
		return f
	}
	L.RaiseError("%s: argument %d: want a number, got %s", what, n, args.Show(L.Get(n)))
	return 0
}

// CountOr returns argument n, which must be a whole number from 1 up if it is
// there.
func CountOr(L *lua.LState, n int, what string, def int) int {
	if L.Get(n) == lua.LNil {
		return def
	}
	count, ok := args.Whole(L.Get(n), 1, math.MaxInt32)
	if !ok {
		L.RaiseError("%s: argument %d: want an integer from 1 up, got %s", what, n, args.Show(L.Get(n)))
	}
	return count
}

// TextList returns a Lua list of strings.
func TextList(L *lua.LState, all []string) *lua.LTable {
	return List(L, all, func(s string) lua.LValue { return lua.LString(s) })
}
