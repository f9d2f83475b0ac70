package policy

import (
	"context"
	"encoding/json"
	"net/netip"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/luaapi/lua/vm"
)

// A remedy (lib/remedy.lua) may act on an event long after it happened, and even after a restart. This file lets it
// save and restore an event, create one for a server that has already failed, and refresh it before each attempt.

// A savedEvent is the JSON form in which a remedy stores an event that it has not finished handling.
type savedEvent struct {
	Kind model.EventKind
	At   time.Time

	// Service is zero if the event concerns the whole policy.
	Service ipvs.ServiceKey `json:",omitzero"`

	// Server is zero unless the event concerns a real server.
	Server netip.AddrPort

	// VIP is empty unless the event concerns a vrrp or an announce.
	VIP string `json:",omitempty"`

	Old     model.State
	New     model.State
	Reason  string
	Outcome check.Outcome
	Cause   check.Cause

	// Registered is true if the remedy was itself a handler, and not only called by one.
	Registered bool `json:",omitempty"`
}

// eventValue returns the Lua object for an event.
func (r *remedies) eventValue(L *lua.LState, e model.Event) lua.LValue {
	return r.rt.objects.events.Object(L, &eventObject{rt: r.rt, event: e})
}

// eventKey implements event_key(EVENT), which returns the same string for events of one kind, virtual server and server.
func (r *remedies) eventKey(L *lua.LState) int {
	e := r.rt.objects.events.Argument(L, 1, "event_key").event
	subject := subjectOf(e)
	L.Push(lua.LString(string(e.Kind) + " " + subject.service.String() + " " + subject.server.String()))
	return 1
}

// isProblemOpen implements is_open(EVENT), which reports whether the problem of a problem event may still exist.
func (r *remedies) isProblemOpen(L *lua.LState) int {
	key := r.rt.objects.events.Argument(L, 1, "is_open").event.Problem.Key()
	list := r.rt.Handle.Problems()
	hasKey := func(p problem.Problem) bool { return p.Key() == key }
	L.Push(lua.LBool(list == nil || slices.ContainsFunc(list.Open, hasKey)))
	return 1
}

// encodeEvent implements encode(REMEDY, EVENT), which returns a string for [remedies.decodeEvent].
func (r *remedies) encodeEvent(L *lua.LState) int {
	e := r.rt.objects.events.Argument(L, 2, "encode").event
	subject := subjectOf(e)
	text, err := json.Marshal(savedEvent{
		Kind:    e.Kind,
		At:      e.At,
		Service: subject.service,
		Server:  subject.server,
		VIP:     e.VIP,
		Old:     e.Old,
		New:     e.New,
		Reason:  e.Reason,
		Outcome: e.Result.Outcome,
		Cause:   e.Result.Cause,

		Registered: argRemedy(L).isRegistered(),
	})
	if err != nil {
		L.RaiseError("encode: %v", err)
	}
	L.Push(lua.LString(text))
	return 1
}

// decodeEvent implements decode(REMEDY, TEXT), which restores an event from the result of [remedies.encodeEvent]. It
// returns nil if there is nothing to act on: TEXT is not a saved event, its subject no longer exists, the remedy is not
// registered for it, or the policy is no longer active. It also returns nil for kinds other than up, down, unfit and
// quorum_lost, because only for these does the current state show whether the event still applies.
func (r *remedies) decodeEvent(L *lua.LState) int {
	text := L.CheckString(2)
	var saved savedEvent
	if err := json.Unmarshal([]byte(text), &saved); err != nil {
		return 0
	}
	e, mayApply := r.restoreEvent(L, saved)
	if !mayApply || !r.mayInherit(argRemedy(L), e, saved.Registered) {
		return 0
	}
	L.Push(r.eventValue(L, e))
	return 1
}

// restoreEvent joins a saved event with its subject as that is now.
func (r *remedies) restoreEvent(L *lua.LState, saved savedEvent) (e model.Event, mayApply bool) {
	e = model.Event{
		Kind:   saved.Kind,
		At:     saved.At,
		VIP:    saved.VIP,
		Old:    saved.Old,
		New:    saved.New,
		Reason: saved.Reason,
		Result: check.Result{Outcome: saved.Outcome, Cause: saved.Cause, Reason: saved.Reason},
	}
	if e.Kind == vrrp.Unfit {
		// After a restart the eligibility is not known yet, and the event is raised again if it still applies.
		return e, r.rt.vips != nil && r.rt.vips.StatusOf(e.VIP).Unfit != ""
	}

	e.Service, e.Server = r.rt.findServer(L, saved.Service, saved.Server)
	if e.Kind == model.EventQuorumLost {
		return e, e.Service != nil
	}
	isUpOrDown := e.Kind == model.EventUp || e.Kind == model.EventDown
	return e, isUpOrDown && e.Server != nil
}

// newDownEvent returns a down event that describes the current state of a server.
func newDownEvent(service *model.ServiceView, server *model.ServerView) model.Event {
	return model.Event{
		Kind:    model.EventDown,
		At:      server.Since,
		Service: service,
		Server:  server,
		New:     model.StateDown,
		Reason:  server.Reason,
		Result:  failingResult(server),
	}
}

// failingResult returns the check result that best explains why a server is down. If no check is failing at the moment,
// the result has no Cause.
func failingResult(server *model.ServerView) check.Result {
	if server.Combined != nil && server.Combined.Outcome == check.Fail {
		return *server.Combined
	}

	result := check.Result{Outcome: check.Fail, Reason: server.Reason}
	for _, c := range server.Checks {
		if c.State != model.StateDown || c.Last.Outcome != check.Fail {
			continue
		}
		// A check that requires a database primary also fails on a replica that responds (Standby), including one that
		// has lost its primary (Orphan). Such a result is returned only if no other check has failed, because any other
		// failure says more about what needs repair.
		foundReplica := c.Last.Standby || c.Last.Orphan
		if !foundReplica {
			return c.Last
		}
		result = c.Last
	}
	return result
}

// attemptEvent implements attempt(EVENT, NUMBER), which returns the event to pass to one run of a remedy.
func (r *remedies) attemptEvent(L *lua.LState) int {
	original := r.rt.objects.events.Argument(L, 1, "attempt").event
	number := L.CheckInt(2)
	event := &eventObject{rt: r.rt, event: r.withCurrentCause(L, original), attempt: number}
	L.Push(r.rt.objects.events.Object(L, event))
	return 1
}

// withCurrentCause updates a down event with the reason why its server is down now. The reason can change without a new
// event: a database replica is down because of its role, and may really fail later. Other events, and those of a server
// that is no longer down, are returned unchanged.
func (r *remedies) withCurrentCause(L *lua.LState, e model.Event) model.Event {
	if e.Kind != model.EventDown {
		return e
	}
	subject := subjectOf(e)
	service, server := r.rt.findServer(L, subject.service, subject.server)
	if server == nil || server.State != model.StateDown {
		return e
	}

	current := newDownEvent(service, server)
	current.At = e.At
	current.Old = e.Old
	// An empty Cause means that no check is failing now: the server is still down because it has not passed often
	// enough, or because of hold_down. The original failure is then the best explanation.
	if current.Result.Cause == "" {
		current.Result = e.Result
	}
	return current
}

// recordEvent implements record(EVENT, KIND, REASON [, RS]), which adds an entry to the event history. The entry
// concerns the server RS if it is given, and otherwise the subject of EVENT.
func (r *remedies) recordEvent(L *lua.LState) int {
	e := r.rt.objects.events.Argument(L, 1, "record").event
	subject := subjectOf(e)
	if L.Get(4) != lua.LNil {
		rs := r.rt.objects.servers.Argument(L, 4, "record")
		subject = eventSubject{service: rs.service, server: rs.dest.Addr}
	}
	kind := history.Kind(L.CheckString(2))
	reason := textfmt.OneLine(L.CheckString(3))

	vm.Wait(L, func(ctx context.Context) {
		// Record fails only if the remedy is being cancelled or its policy is ending, so nobody is left to handle the
		// error.
		_ = r.rt.Handle.Record(ctx, subject.service, subject.server, kind, reason)
	})
	return 0
}
