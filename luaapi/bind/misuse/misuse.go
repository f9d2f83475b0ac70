// Package misuse warns of wrong calls that raise no error, and so would go unnoticed. Each line of a policy gets a
// warning only once for each function.
//
// It also finds surplus arguments (surplus*.go), failed actions whose results are dropped (dropped.go), and reads of
// values that no policy function watches (unwatched.go).
package misuse

import (
	"context"
	"fmt"
	"log/slog"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/vm"
)

// These are the messages that [Ignore] and [Refuse] log, for readers of the log.
const (
	Ignored = "ignoring an argument"
	Refused = "refusing an invalid call"
)

// unread is the message for a failed action whose result the policy has dropped.
const unread = "the result of a failed action is not read"

// maxWarnings limits the warnings of one version of a policy, because load can make new lines without end.
const maxWarnings = 1000

const registryKey vm.Slot[audience] = "luavs.misuse"

// A warning is about a line that calls a function.
type warning struct {
	message  string
	at       host.Position
	function string
}

// An audience receives warnings. The VM lock guards it.
type audience struct {
	tell   func(w warning, why string)
	warned map[warning]bool
}

// Watch sends the warnings of a VM to a log.
func Watch(L *lua.LState, log func() *slog.Logger) {
	tell := func(w warning, why string) {
		details := []any{"at", w.at.String(), "err", w.function + ": " + why}
		switch w.message {
		case Ignored:
			log().Warn("ignoring an argument", details...)
		case Refused:
			log().Warn("refusing an invalid call", details...)
		case unread:
			log().Info(unread, "at", w.at.String(), "fix", "to ignore this failure, write local _ = before the call")
		}
	}
	registryKey.Set(L, &audience{tell: tell, warned: map[warning]bool{}})
}

type audienceKey struct{}

// WithPrint returns a context whose tasks show their warnings to the person who has typed the code instead.
func WithPrint(ctx context.Context, print func(line string)) context.Context {
	tell := func(w warning, why string) { print(fmt.Sprintf("%v: %s: %s: %s", w.at, w.message, w.function, why)) }
	return context.WithValue(ctx, audienceKey{}, &audience{tell: tell, warned: map[warning]bool{}})
}

// Ignore warns that the running function ignores an argument.
func Ignore(L *lua.LState, function, why string) {
	audienceOf(L).warn(warning{Ignored, host.Here(L), function}, why)
}

// Refuse returns nil and a reason to Lua, for an error that only a change of the policy can correct. It also warns,
// because few callers read the result of a function that they expect to work. Shipped Lua reports its own failures.
func Refuse(L *lua.LState, function string, err error) int {
	if args.CallSiteOf(L).IsOfPolicy() {
		at, why := host.Here(L), host.Clip(err.Error())
		audienceOf(L).warn(warning{Refused, at, function}, why)
		if args.DropsResults(L) {
			host.ReportBug(L, &vm.Error{File: at.File, Line: at.Line, Message: function + ": " + why})
		}
	}
	return host.ReturnError(L, err)
}

// audienceOf returns nil for a VM without warnings.
func audienceOf(L *lua.LState) *audience {
	if person, isRedirected := vm.Context(L).Value(audienceKey{}).(*audience); isRedirected {
		return person
	}
	return registryKey.Get(L)
}

func (a *audience) warn(w warning, why string) {
	if a == nil || a.warned[w] || len(a.warned) == maxWarnings {
		return
	}
	a.warned[w] = true
	a.tell(w, why)
}
