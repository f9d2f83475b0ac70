package luaapi

import (
	"context"
	"encoding/json"
	"net/netip"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/engine"
	"luavs/engine/journal"
	"luavs/ipvs"
	"luavs/luaapi/vm"
)

// The events of a remedy outlive the moment that they report: they are saved, made for failures that had none, and
// brought up to date for each attempt.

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

func (rt *runtime) eventValue(L *lua.LState, e engine.Event) lua.LValue {
	return rt.objects.events.Object(L, &eventObject{rt: rt, event: e})
}

// encodeEvent implements encode(EVENT), which returns a text for recall.
func (rt *runtime) encodeEvent(L *lua.LState) int {
	e := rt.objects.events.Argument(L, 1, "encode").event
	about := queueOf(e)
	text, err := json.Marshal(savedEvent{
		Kind: e.Kind, At: e.At, Service: about.service, Server: about.server,
		Old: e.Old, New: e.New, Reason: e.Reason, Outcome: e.Result.Outcome, Cause: e.Result.Cause,
	})
	if err != nil {
		L.RaiseError("encode: %v", err)
	}
	L.Push(lua.LString(text))
	return 1
}

// recallEvent implements recall(TEXT), which returns the event again. It returns nil if its subject is gone, or if
// nothing can tell whether it still applies.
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
	isOfServer := (e.Kind == engine.EventUp || e.Kind == engine.EventDown) && e.Server != nil
	if !isOfServer && e.Kind != engine.EventQuorumLost {
		return 0
	}
	L.Push(rt.eventValue(L, e))
	return 1
}

// failureOf returns the event down for a server as it is now.
func failureOf(v *engine.ServiceView, sv *engine.ServerView) engine.Event {
	e := engine.Event{Kind: engine.EventDown, At: sv.Since, Service: v, Server: sv, New: engine.StateDown, Reason: sv.Reason}
	e.Result = checks.Result{Outcome: checks.Fail, Reason: sv.Reason}
	if sv.Combined != nil && sv.Combined.Outcome == checks.Fail {
		e.Result = *sv.Combined
		return e
	}
	for _, c := range sv.Checks {
		if c.State != engine.StateDown || c.Last.Outcome != checks.Fail {
			continue
		}
		e.Result = c.Last
		if !c.Last.Standby && !c.Last.Orphan { // a real failure outranks the others
			break
		}
	}
	return e
}

// attemptEvent implements attempt(EVENT, NUMBER), which returns the event for one run. That of a server that is down has
// its present cause: a replica goes down for its role, and fails later.
func (rt *runtime) attemptEvent(L *lua.LState) int {
	o := &eventObject{rt: rt, event: rt.objects.events.Argument(L, 1, "attempt").event, attempt: L.CheckInt(2)}
	if about := queueOf(o.event); o.event.Kind == engine.EventDown {
		if v, sv := rt.findServer(L, about.service, about.server); sv != nil && sv.State == engine.StateDown {
			now := failureOf(v, sv)
			now.At, now.Old = o.event.At, o.event.Old
			if now.Result.Cause == "" { // it is rising, or held down
				now.Result = o.event.Result
			}
			o.event = now
		}
	}
	L.Push(rt.objects.events.Object(L, o))
	return 1
}

// recordEvent implements record(EVENT, KIND, REASON, [RS]), which adds an entry to the history: about a server, or else
// about the subject of the event.
func (rt *runtime) recordEvent(L *lua.LState) int {
	about := queueOf(rt.objects.events.Argument(L, 1, "record").event)
	if L.Get(4) != lua.LNil {
		rs := rt.objects.servers.Argument(L, 4, "record")
		about.service, about.server = rs.service, rs.dest.Addr
	}
	kind, reason := journal.Kind(L.CheckString(2)), checks.OneLine(L.CheckString(3))
	vm.Wait(L, func(ctx context.Context) {
		_ = rt.Handle.Record(ctx, about.service, about.server, kind, reason) // it fails only for a policy that has ended
	})
	return 0
}
