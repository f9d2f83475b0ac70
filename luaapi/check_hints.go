package luaapi

import (
	"fmt"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/program"
	"luavs/luaapi/args"
)

// likelyMilliseconds is the least number of seconds that looks like one of HAProxy's times.
const likelyMilliseconds = 500

// hintAtCheck records what will probably keep a check from working as intended. Its table may be nil.
func (ld *loader) hintAtCheck(c *checkObject, t *lua.LTable) {
	if err := c.cannotStart(); err != nil {
		ld.hint(c.at, "this check cannot run on this machine: "+err.Error())
	}
	if t == nil || t.RawGetString("rules") == lua.LString("keepalived") { // whose times are seconds
		return
	}
	for _, field := range []string{"every", "timeout", "fastinter", "downinter"} {
		n, _ := t.RawGetString(field).(lua.LNumber)
		if d, err := args.Duration(n); err == nil && n >= likelyMilliseconds {
			ld.hint(c.at, fmt.Sprintf(`%s = %v is in seconds, which makes %v; write "%[2]vms" or %[3]q`, field, n, d))
		}
	}
}

// cannotStart returns why the program of a check.exec cannot start now; nil for other checks.
func (c *checkObject) cannotStart() error {
	if exec, ok := c.Probe.(*program.Exec); ok {
		return exec.CannotStart()
	}
	return nil
}
