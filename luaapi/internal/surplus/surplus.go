// Package surplus warns of arguments that a function of LuaVS ignores, which Lua itself does in silence.
//
// The editor definitions say how many arguments each function takes, so a new function is covered as soon as it has
// one. A call without surplus arguments costs one comparison.
//
// Only arguments that a policy has written out count. The further results of a call such as gsub, the values of "...",
// and what a callback receives are dropped in silence, because Lua code relies on that.
package surplus

import (
	"context"
	"fmt"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/host"
	"luavs/luaapi/internal/callsite"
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
	warned     callSites
}

// callSites are the lines that have had their warning.
type callSites map[callSite]bool

// add reports whether a line is to get a warning, and remembers that it has.
func (s callSites) add(site callSite) bool {
	if s[site] || len(s) == maxWarnings {
		return false
	}
	s[site] = true
	return true
}

// A printer shows warnings to the person who has typed the code. The VM lock guards it.
type printer struct {
	print  func(line string)
	warned callSites
}

type printerKey struct{}

// WithPrint returns a context whose tasks print their warnings instead of logging them.
func WithPrint(ctx context.Context, print func(line string)) context.Context {
	return context.WithValue(ctx, printerKey{}, printer{print, callSites{}})
}

// A callSite is a line that calls a function.
type callSite struct {
	at       host.Position
	function string
}

// Watch turns the warnings on for a VM. Call it before anything is guarded.
func Watch(L *lua.LState, h *host.Host, signatures Signatures) {
	L.G.Registry.RawSetString(registryKey, &lua.LUserData{Value: &watcher{host: h, signatures: signatures, warned: callSites{}}, Metatable: lua.LNil})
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
	if p, isRedirected := vm.Context(L).Value(printerKey{}).(printer); isRedirected {
		isNew := p.warned.add(site)
		if isNew {
			p.print(fmt.Sprintf("%v: %s: %s: %s", site.at, Message, function, why))
		}
		return
	}
	isNew := w.warned.add(site)
	if isNew {
		w.host.Log().Warn("ignoring an argument", "at", site.at.String(), "err", function+": "+why)
	}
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
	call := callsite.Of(L)
	if strings.HasPrefix(call.Source, host.LibraryPrefix) {
		return 0
	}
	return call.Written
}
