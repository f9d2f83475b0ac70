package misuse

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/lua/vm"
)

// This file finds the arguments that a function of LuaVS does not take, which Lua itself would drop in silence.
//
// The editor definitions say how many arguments each function takes, so a new function is covered as soon as it has
// one. A call without surplus arguments costs one comparison.
//
// Only arguments that a policy has written out count. The further results of a call such as gsub, the values of "...",
// and what a callback receives are dropped in silence, because Lua code relies on that.

const surplusSlot vm.Slot[watcher] = "luavs.surplus"

// A watcher is the state of this package for one VM.
type watcher struct {
	signatures Signatures
	report     SurplusReporter
}

// A SurplusReporter receives a running call that has surplus arguments. If it returns, the function runs.
type SurplusReporter func(L *lua.LState, function, why string)

// WatchSurplus sends the surplus arguments in a VM to a reporter. Call it before anything is guarded.
func WatchSurplus(L *lua.LState, signatures Signatures, report SurplusReporter) {
	surplusSlot.Set(L, &watcher{signatures: signatures, report: report})
}

// watcherOf returns nil for a VM that is not watched.
func watcherOf(L *lua.LState) *watcher { return surplusSlot.Get(L) }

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
	call := args.CallSiteOf(L)
	if !call.IsOfPolicy() {
		return 0
	}
	return call.Written
}
