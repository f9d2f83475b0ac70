package luaapi

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/sources"
)

type (
	Kernel      = host.Kernel
	Permissions = host.Permissions
	Programs    = host.Programs
)

// IsScriptSource reports whether a source runs Lua code, which reaches only the [host.World] in a test.
func IsScriptSource(s engine.Source) bool { return sources.IsScript(s) }

// ReadMembers reads the list that a test gives to a source. Every entry must be valid, and have an address.
func ReadMembers(L *lua.LState, list lua.LValue) ([]engine.Member, error) {
	return sources.ReadMembers(L, list)
}
