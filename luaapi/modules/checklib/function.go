package checklib

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
)

// readFunction reads the function that evaluates the response, or returns nil if the table has none.
func readFunction(f *args.Fields) *lua.LFunction {
	if !hasFunction(f) {
		return nil
	}
	if len(f.List()) > 1 {
		f.Mistake("2", "want only one function, and otherwise named fields")
	}
	return f.FirstFunction()
}

// hasFunction reports whether the table of a check has a function that evaluates the response.
func hasFunction(f *args.Fields) bool { return f.FirstFunction() != nil }
