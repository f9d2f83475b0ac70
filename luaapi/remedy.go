package luaapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/engine"
	"luavs/ipvs"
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
		"deciding": rt.isDeciding,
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

// isDeciding implements deciding(RS), which reports whether the next decision about the virtual server
// of a real server is still to come.
func (rt *runtime) isDeciding(L *lua.LState) int {
	rs := rt.objects.servers.Argument(L, 1, "deciding")
	v, err := rt.view(L, rs.service)
	L.Push(lua.LBool(err == nil && v.Deciding))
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

// savedEvent is an event whose remedy has not ended yet, as it is stored.
type savedEvent struct {
	Kind    engine.EventKind
	At      time.Time
	Service ipvs.ServiceKey `json:",omitzero"` // zero: the event is about the policy
	Server  netip.AddrPort  // zero: the event is about the virtual server
	Old     engine.State
	New     engine.State
	Reason  string
	Outcome checks.Outcome
	Cause   checks.Cause
}

// encodeEvent implements encode(EVENT), which returns a text for recall.
func (rt *runtime) encodeEvent(L *lua.LState) int {
	e := rt.objects.events.Argument(L, 1, "encode").event
	saved := savedEvent{Kind: e.Kind, At: e.At, Old: e.Old, New: e.New, Reason: e.Reason, Outcome: e.Result.Outcome, Cause: e.Result.Cause}
	if e.Service != nil {
		saved.Service = e.Service.Spec.ServiceKey
	}
	if e.Server != nil {
		saved.Server = e.Server.Destination.Addr
	}
	text, err := json.Marshal(saved)
	if err != nil {
		L.RaiseError("encode: %v", err)
	}
	L.Push(lua.LString(text))
	return 1
}

// recallEvent implements recall(TEXT), which returns the event again, or nil if what it is about has
// changed since.
func (rt *runtime) recallEvent(L *lua.LState) int {
	var saved savedEvent
	if json.Unmarshal([]byte(L.CheckString(1)), &saved) != nil {
		return 0
	}
	v, err := rt.view(L, saved.Service)
	if err != nil {
		return 0
	}
	e := engine.Event{Kind: saved.Kind, At: saved.At, Service: v, Server: v.Server(saved.Server), Old: saved.Old, New: saved.New, Reason: saved.Reason}
	e.Result = checks.Result{Outcome: saved.Outcome, Cause: saved.Cause, Reason: saved.Reason}
	if !stillApplies(e) {
		return 0
	}
	L.Push(rt.objects.events.Object(L, &eventObject{rt: rt, event: e}))
	return 1
}

// stillApplies reports whether the state that an event has told of lasts.
func stillApplies(e engine.Event) bool {
	switch e.Kind {
	case engine.EventUp, engine.EventDown:
		return e.Server != nil && e.Server.State == e.New
	case engine.EventQuorumLost:
		return e.Service.Quorum == engine.QuorumLost
	}
	return false
}
