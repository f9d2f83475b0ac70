package luaapi

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/checks/program"
)

// omitAbsent implements omit_absent(CHECK). If the program of the check is absent, it returns true, and the
// check needs no user.
func (ld *loader) omitAbsent(L *lua.LState) int {
	c, _ := ld.rt.objects.checks.Value(L.Get(1))
	isAbsent := c.isAbsent()
	if isAbsent {
		ld.omit(c, "this optional check is left out")
	}
	L.Push(lua.LBool(isAbsent))
	return 1
}

// omit leaves out an optional check whose program is absent. The hint begins with the effect.
func (ld *loader) omit(c *checkObject, effect string) {
	ld.useCheck(c)
	ld.hints.add(c.at, effect+", until a reload finds its program")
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
