package stdlib

import (
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/vm"
)

const (
	waitTimeout = 5 * time.Second // the default of all modules outside a check
	minTimeout  = time.Millisecond

	// checkMargin lets a check expire before its call does, so that the reason always names the check's timeout.
	checkMargin = 2 * time.Second
)

// defaultTimeout returns the time limit of a call that has none of its own. It never cuts a check short.
func defaultTimeout(L *lua.LState) time.Duration {
	deadline, inCheck := host.CheckDeadline(vm.Context(L))
	if !inCheck {
		return waitTimeout
	}
	return max(waitTimeout, time.Until(deadline).Truncate(time.Second)+checkMargin)
}

// readTimeout reads the option timeout.
func readTimeout(f *args.Fields) time.Duration {
	return f.Duration("timeout", defaultTimeout(f.State()), minTimeout)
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
