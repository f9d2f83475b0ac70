package stdlib

import (
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

const (
	minTimeout = time.Millisecond

	// pingTimeout is the default of icmp.ping, also in a check: with more, one lost reply would use up the check's time.
	pingTimeout = 5 * time.Second
)

// defaultTimeout returns the time limit of a call that has none of its own.
func defaultTimeout(L *lua.LState) time.Duration { return host.CallTimeout(vm.Context(L)) }

// readTimeout reads the option timeout.
func readTimeout(f *args.Fields) time.Duration {
	return f.Duration("timeout", defaultTimeout(f.State()), minTimeout)
}

// readProgramTimeout is readTimeout for a program, which gets more time in a job or a remedy.
func readProgramTimeout(f *args.Fields) time.Duration {
	L := f.State()
	return f.Duration("timeout", max(defaultTimeout(L), work.ProgramTimeout(vm.Context(L))), minTimeout)
}

// argTimeout reads argument n: an optional table with a timeout.
func argTimeout(L *lua.LState, n int, what string) time.Duration {
	if L.Get(n) == lua.LNil {
		return defaultTimeout(L)
	}
	f := args.Optional(L, n, what)
	timeout := readTimeout(f)
	f.Raise()
	return timeout
}
