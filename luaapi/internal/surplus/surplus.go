// Package surplus warns of arguments that a function of LuaVS ignores, which Lua itself does in silence.
//
// The editor definitions say how many arguments each function takes, so a new function is covered as soon as it has
// one. A call without surplus arguments costs one comparison.
//
// Only arguments that a policy has written out count. The further results of a call such as gsub, the values of "...",
// and what a callback receives are dropped in silence, because Lua code relies on that.
package surplus

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/internal/callsite"
	"luavs/luaapi/internal/vmslot"
)

const registryKey vmslot.Key[watcher] = "luavs.surplus"

// A watcher is the state of this package for one VM.
type watcher struct {
	signatures Signatures
}

// Watch turns the warnings on for a VM. Call it before anything is guarded.
func Watch(L *lua.LState, signatures Signatures) { registryKey.Set(L, &watcher{signatures}) }

// watcherOf returns nil for a VM without warnings.
func watcherOf(L *lua.LState) *watcher { return registryKey.Get(L) }

// isWritten reports whether the policy has written out one of the arguments from the first to the last, with a value
// other than nil.
func isWritten(L *lua.LState, first, last int) bool {
	for n := min(last, writtenArguments(L)); n >= first; n-- {
		if L.Get(n) != lua.LNil {
			return true
		}
	}
	return false
}

// writtenArguments returns how many arguments the text of the running call has, including the object before a colon.
// It returns 0 unless the policy's own code makes the call.
func writtenArguments(L *lua.LState) int {
	call := callsite.Of(L)
	if !call.IsOfPolicy() {
		return 0
	}
	return call.Written
}
