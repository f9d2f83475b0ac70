package luaapi

import (
	"fmt"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/program"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
)

// likelyMillisecondsOfRecovery is [args.LikelyMilliseconds] for slow_start and hold_down, which may take an hour.
const likelyMillisecondsOfRecovery = 5000

// hintAtCheck records what will probably keep a check from working as intended. Its table may be nil.
func (ld *loader) hintAtCheck(c *checkObject, t *lua.LTable) {
	if err := c.cannotStart(); err != nil {
		ld.hint(c.at, "this check cannot run on this machine: "+err.Error())
	}
	if t == nil || t.RawGetString("rules") == lua.LString("keepalived") { // whose times are seconds
		return
	}
	for _, field := range []string{"every", "timeout", "fastinter", "downinter"} {
		ld.hintAtMilliseconds(c.at, field, t.RawGetString(field), args.LikelyMilliseconds)
	}
}

// hintAtRecovery hints at the times that [readRecovery] reads.
func (ld *loader) hintAtRecovery(at host.Position, f *args.Fields) {
	for _, field := range []string{"slow_start", "hold_down"} {
		ld.hintAtMilliseconds(at, field, f.Value(field), likelyMillisecondsOfRecovery)
	}
}

// hintAtMilliseconds hints at a duration that is a number of at least so many seconds.
func (ld *loader) hintAtMilliseconds(at host.Position, field string, value lua.LValue, least lua.LNumber) {
	n, _ := value.(lua.LNumber)
	if d, err := args.Duration(n); err == nil && n >= least {
		ld.hint(at, fmt.Sprintf(`%s = %v is in seconds, which makes %v; write "%[2]vms" or %[3]q`, field, n, d))
	}
}

// hintAtUncheckedSources hints at a virtual server that checks its declared servers, but not those of its sources.
func (ld *loader) hintAtUncheckedSources(d *declaredService, f *args.Fields) {
	isChecked := func(rs *realServer) bool { return len(rs.checks) > 0 }
	if len(d.service.Sources) > 0 && !f.Has("check") && slices.ContainsFunc(d.servers, isChecked) {
		ld.hint(d.at, "the servers of servers_from have no health check, because that of a real_server is only its own; "+
			"write check = check.tcp {} or another beside servers_from, or check = {} if they need none")
	}
}

// omit leaves out an optional check whose program is absent. The hint begins with the effect.
func (ld *loader) omit(c *checkObject, effect string) {
	ld.useCheck(c)
	ld.hint(c.at, effect+", until a reload finds its program")
}

// isAbsent reports whether the program of a check.exec is missing or not executable. The check may be nil.
func (c *checkObject) isAbsent() bool { return c != nil && program.IsAbsent(c.cannotStart()) }

// cannotStart returns why the program of a check.exec cannot start now; nil for other checks.
func (c *checkObject) cannotStart() error {
	if exec, ok := c.Probe.(*program.Exec); ok {
		return exec.CannotStart()
	}
	return nil
}
