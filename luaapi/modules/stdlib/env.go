package stdlib

import (
	"os"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
)

// newEnv returns the module env. It may be used while the policy loads.
func newEnv(h *host.Host, L *lua.LState) *lua.LTable {
	lookup := os.LookupEnv
	if h.Mocks != nil {
		lookup = h.Mocks.Env
	}
	return L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{
		"get": func(L *lua.LState) int {
			const what = "env.get"
			name := object.ArgText(L, 1, what)
			if err := h.Allow.Variable(name); err != nil {
				L.RaiseError("%s: %v", what, err)
			}
			if value, ok := lookup(name); ok {
				L.Push(lua.LString(value))
			} else {
				L.Push(L.Get(2))
			}
			return 1
		},
	})
}
