package policy

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/checks/program"
)

// omitAbsent implements omit_absent(CHECK), with which the built-in Lua library supports optional checks. If CHECK is a
// check.exec whose program is missing, it calls [checkCollector.omit] and returns true. Otherwise it returns false.
func (cc *checkCollector) omitAbsent(L *lua.LState) int {
	c, _ := cc.rt.objects.checks.Value(L.Get(1))
	isAbsent := c.isAbsent()
	if isAbsent {
		cc.omit(c, "this optional check is left out")
	}
	L.Push(lua.LBool(isAbsent))
	return 1
}

// omit records that an optional check is skipped because its program is missing. The check is then not reported as
// unused, and the user gets a hint that begins with the text of effect.
func (cc *checkCollector) omit(c *checkObject, effect string) {
	cc.markUsed(c)
	cc.hints.add(c.at, effect+", until a reload finds its program")
}

// isAbsent reports whether c is a check.exec whose program is missing or not executable. It accepts a nil receiver.
func (c *checkObject) isAbsent() bool {
	return c != nil && program.IsAbsent(c.startError())
}

// startError returns why the program of a check.exec cannot be started now. It returns nil if the program can be
// started, and for all other kinds of check.
func (c *checkObject) startError() error {
	if exec, ok := c.Probe.(*program.Exec); ok {
		return exec.CannotStart()
	}
	return nil
}
