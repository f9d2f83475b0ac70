// Package surplus warns of arguments that a function of LuaVS ignores, which Lua itself does in silence.
//
// The editor definitions say how many arguments each function takes, so a new function is covered as soon as it has
// one. A call without surplus arguments costs one comparison.
//
// Only arguments that a policy has written out count. The further results of a call such as gsub, the values of "...",
// and what a callback receives are dropped in silence, because Lua code relies on that.
package surplus

import (
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bytecode"
	"luavs/luaapi/host"
	"luavs/luaapi/vm"
)

// Message is the message that [Warn] logs, for readers of the log.
const Message = "ignoring an argument"

// maxWarnings limits the warnings of one version of a policy, because load can make new lines without end.
const maxWarnings = 1000

const registryKey = "luavs.surplus"

// A watcher is the state of this package for one VM. The VM lock guards it.
type watcher struct {
	host       *host.Host
	signatures Signatures
	warned     map[callSite]bool
}

// A callSite is a line that calls a function.
type callSite struct {
	at       host.Position
	function string
}

// Watch turns the warnings on for a VM. Call it before anything is guarded.
func Watch(L *lua.LState, h *host.Host, signatures Signatures) {
	L.G.Registry.RawSetString(registryKey, &lua.LUserData{Value: &watcher{host: h, signatures: signatures}, Metatable: lua.LNil})
}

// watcherOf returns nil for a VM without warnings.
func watcherOf(L *lua.LState) *watcher {
	holder, isWatched := L.G.Registry.RawGetString(registryKey).(*lua.LUserData)
	if !isWatched {
		return nil
	}
	return holder.Value.(*watcher)
}

// Warn logs why a function ignores an argument, once for each line that calls it.
func Warn(L *lua.LState, function, why string) {
	w := watcherOf(L)
	if w == nil {
		return
	}
	site := callSite{host.Here(L), function}
	if w.warned[site] || len(w.warned) == maxWarnings {
		return
	}
	if w.warned == nil {
		w.warned = map[callSite]bool{}
	}
	w.warned[site] = true
	w.host.Log().Warn("ignoring an argument", "at", site.at.String(), "err", function+": "+why)
}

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
	caller, pc := vm.Caller(L)
	if caller == nil || strings.HasPrefix(caller.SourceName, host.LibraryPrefix) {
		return 0
	}
	call := caller.Code[pc]
	if op := bytecode.Operation(call); op != lua.OP_CALL && op != lua.OP_TAILCALL {
		return 0 // The function is a metamethod or an iterator.
	}
	if hasFixedCount := bytecode.B(call) > 0; hasFixedCount {
		return bytecode.B(call) - 1
	}
	// The last argument is a call or "...", whose instruction comes just before and names its first register.
	last := caller.Code[pc-1]
	written := bytecode.A(last) - bytecode.A(call)
	if bytecode.Operation(last) == lua.OP_VARARG {
		return written - 1
	}
	return written
}
