package luaapi

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/luaapi/vm"
)

// remedy implements remedy {...}. Its Lua code, lib/remedy.lua, loads at the first call.
func (ld *loader) remedy(L *lua.LState) int {
	L.Insert(ld.requireName(L, "remedy"), 1)
	L.Call(L.GetTop()-1, 1)
	return 1
}

// remedyInternals are the functions that lib/remedy.lua has beside the other internals.
func (rt *runtime) remedyInternals() map[string]lua.LGFunction {
	return map[string]lua.LGFunction{
		"assess":   rt.assess,
		"failures": rt.failures,
		"machine":  rt.machine,
		"attempt":  rt.attemptEvent,
		"record":   rt.recordEvent,
		"encode":   rt.encodeEvent,
		"recall":   rt.recallEvent,
		"ended":    rt.remedyEnded,
		"lead":     rt.leadRemedy,
		"expires":  rt.expires,
		"repair":   rt.spawnRepair,
	}
}

// leadRemedy implements lead(NUMBER, f), which is leader.run for a remedy. It first waits until other
// directors have what was stored, so that a run counts even if this one dies of it.
func (rt *runtime) leadRemedy(L *lua.LState) int {
	if g := rt.Candidate.Group; g.IsDeclared() {
		vm.Wait(L, func(ctx context.Context) { g.Values.Sync(ctx) })
	}
	L.Replace(1, lua.LString(checks.OneLine(fmt.Sprint("remedy ", L.Get(1), " of ", filepath.Base(rt.Name)))))
	return rt.leader().Run(L)
}

// expires implements expires(NAME), which returns when a shared value of the store expires, or nil.
func (rt *runtime) expires(L *lua.LState) int {
	_, at := rt.Store.Values(rt.Name).Origin(L.CheckString(1))
	if at.IsZero() {
		return 0
	}
	L.Push(lua.LNumber(at.Unix()))
	return 1
}

// remedyEnded implements ended(AT, EVENT, NAME, ERROR): the remedy at a position has ended, with an
// error or nil.
func (rt *runtime) remedyEnded(L *lua.LState) int {
	what := func() string { return "remedy at " + argPosition(L, 1).String() }
	if L.Get(4) == lua.LNil {
		rt.LogResult(what, nil)
		return 0
	}
	o, text := rt.objects.events.Argument(L, 2, "ended"), L.CheckString(4)
	rt.LogResult(what, errors.New(L.CheckString(3)+": "+text+o.hint(text)))
	return 0
}
