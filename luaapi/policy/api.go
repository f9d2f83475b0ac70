package policy

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/modules/sourcelib"
)

// IsScriptSource reports whether a source of servers is written in Lua. In a policy test, such a source can run as it
// is, because its calls reach only the simulated [host.Mocks].
func IsScriptSource(s model.Source) bool { return sourcelib.IsScript(s) }

// ReadMembers converts the Lua list of servers with which a policy test mocks a source. It returns an error unless
// every entry is valid and has an IP address.
func ReadMembers(L *lua.LState, list lua.LValue) ([]model.DynamicServer, error) {
	return sourcelib.ReadMembers(L, list)
}
