package luaapi

import (
	"context"
	"errors"
	"fmt"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/internal/charge"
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

// leadRemedy implements lead(NUMBER, VS, f). It calls f if this director is in charge of the virtual server, which may be
// nil, and returns what leader.run would.
func (rt *runtime) leadRemedy(L *lua.LState) int {
	job, f := fmt.Sprint("remedy ", L.Get(1)), L.CheckFunction(3)
	if g := rt.Candidate.Group; g.IsDeclared() {
		vm.Wait(L, func(ctx context.Context) { g.Values.Sync(ctx) }) // so that a run counts even if this director dies of it
	}
	if charge.IsCluster(rt.Host) {
		L.Replace(1, lua.LString(rt.jobName(job)))
		L.Replace(2, f)
		return rt.leader().Run(L) // it cancels f when the term ends
	}
	var key ipvs.ServiceKey
	if vs, ok := rt.objects.services.Value(L.Get(2)); ok {
		key = vs.key
	}
	if rt.elections(L, job).For(key).Place != charge.Here {
		L.Push(lua.LFalse)
		L.Push(lua.LString("this director is not the VRRP master"))
		return 2
	}
	const noToken = lua.LNumber(0)
	L.CallByParam(lua.P{Fn: f}, noToken) // unprotected, so it raises the error of f
	L.Push(lua.LTrue)
	return 1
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
