package vm

import (
	lua "github.com/yuin/gopher-lua"
)

// The functions in this file convert between numbers and strings like Lua 5.1.
// gopher-lua does it like Go: 0.1 + 0.2 becomes "0.30000000000000004", and "010" becomes
// 8.

// textOf returns a string or number as text, or false for other types.
func textOf(v lua.LValue) (string, bool) {
	switch v := v.(type) {
	case lua.LString:
		return string(v), true
	case lua.LNumber:
		return formatNumber(float64(v)), true
	}
	return "", false
}

// numberOf returns a number, or the value of a string that contains one, or false.
func numberOf(v lua.LValue) (lua.LNumber, bool) {
	switch v := v.(type) {
	case lua.LNumber:
		return v, true
	case lua.LString:
		n, ok := parseNumber(string(v), 10).(lua.LNumber)
		return n, ok
	}
	return 0, false
}

// checkText returns argument n, which must be a string or a number.
func checkText(L *lua.LState, n int) string {
	s, ok := textOf(L.Get(n))
	if !ok {
		L.TypeError(n, lua.LTString)
	}
	return s
}

// optText is checkText with a default for nil.
func optText(L *lua.LState, n int, otherwise string) string {
	if L.Get(n) == lua.LNil {
		return otherwise
	}
	return checkText(L, n)
}

// checkNumber returns argument n, which must be a number or a string that contains one.
func checkNumber(L *lua.LState, n int) float64 {
	f, ok := numberOf(L.Get(n))
	if !ok {
		L.TypeError(n, lua.LTNumber)
	}
	return float64(f)
}

// checkInt is checkNumber without the fraction. A value that is too large for an int
// becomes the smallest int.
func checkInt(L *lua.LState, n int) int { return int(toInt64(checkNumber(L, n))) }

// optInt is checkInt with a default for nil.
func optInt(L *lua.LState, n, otherwise int) int {
	if L.Get(n) == lua.LNil {
		return otherwise
	}
	return checkInt(L, n)
}

// numeric returns a function that converts strings to numbers before it calls f.
func numeric(f *lua.LFunction) lua.LGFunction {
	return func(L *lua.LState) int {
		for i := 1; i <= L.GetTop(); i++ {
			if n, ok := numberOf(L.Get(i)); ok {
				L.Replace(i, n)
			}
		}
		return f.GFunction(L)
	}
}
