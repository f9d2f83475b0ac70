package policy

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/ipvs/plan"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// eventFields returns the fields that a kind of event has in Lua, in addition to kind, at and reason, which all have.
func eventFields(kind model.EventKind) []string {
	switch kind {
	case model.EventProblem, model.EventResolved:
		return []string{"name", "severity", "service", "server"}
	case model.EventUp, model.EventDown:
		return []string{"service", "server", "old", "new", "cause", "result"}
	case model.EventAdded, model.EventRemoved, model.EventDrained:
		return []string{"service", "server", "old", "new", "cause"}
	case model.EventSuspect, model.EventTrusted:
		return []string{"service", "server"}
	case model.EventQuorumLost, model.EventQuorumGained, model.EventQuorumFound:
		return []string{"service"}
	case vrrp.Master, vrrp.Backup, vrrp.Unfit, vrrp.Fit:
		return []string{"vip"}
	case model.EventChange:
		return []string{"service", "changes"}
	case model.EventDrift:
		return []string{"service", "changes", "drift"}
	}
	// The remaining events, such as start and stop, concern the whole policy.
	return nil
}

// hasField reports whether an event has one of the fields that [eventFields] lists. The kind alone does not determine
// this, because a problem need not concern a virtual server or a real server.
func hasField(e *model.Event, name string) bool {
	if name == "service" && e.Service == nil {
		return false
	}
	if name == "server" && e.Server == nil {
		return false
	}
	return slices.Contains(eventFields(e.Kind), name)
}

// An eventObject is the Lua object that an event handler receives.
type eventObject struct {
	rt    *runtime
	event model.Event

	// missingFields lists the fields that Lua code has read although this event does not have them. It is used to
	// explain an error of the handler.
	missingFields []string

	// attempt counts the runs of a remedy for this event, from 1. It is 0 in an ordinary handler.
	attempt int
}

// An eventField returns the value of one field of an event.
type eventField = func(*lua.LState, *eventObject) lua.LValue

func eventClass() *object.Class[*eventObject] {
	fields := map[string]eventField{
		"kind":   func(_ *lua.LState, o *eventObject) lua.LValue { return lua.LString(o.event.Kind) },
		"reason": func(_ *lua.LState, o *eventObject) lua.LValue { return lua.LString(o.event.Reason) },
		"at": func(_ *lua.LState, o *eventObject) lua.LValue {
			return lua.LNumber(float64(o.event.At.UnixNano()) / float64(time.Second))
		},
		"attempt": func(_ *lua.LState, o *eventObject) lua.LValue {
			if o.attempt == 0 {
				return lua.LNil
			}
			return lua.LNumber(o.attempt)
		},
	}
	for name, read := range optionalEventFields() {
		fields[name] = ifEventHas(name, read)
	}
	return &object.Class[*eventObject]{
		Name:   "event",
		Fields: fields,
		Print:  func(o *eventObject) string { return describeEvent(o.event) },
	}
}

// optionalEventFields returns the fields that only some events have. Each may be read only if [hasField] is true.
func optionalEventFields() map[string]eventField {
	return map[string]eventField{
		"service":  func(L *lua.LState, o *eventObject) lua.LValue { return o.service().object(L) },
		"server":   func(L *lua.LState, o *eventObject) lua.LValue { return o.server(L) },
		"vip":      func(L *lua.LState, o *eventObject) lua.LValue { return o.rt.vipObject(L, o.event.VIP) },
		"name":     func(_ *lua.LState, o *eventObject) lua.LValue { return lua.LString(o.event.Problem.Name) },
		"severity": func(_ *lua.LState, o *eventObject) lua.LValue { return lua.LString(o.event.Problem.Severity) },
		"old":      func(_ *lua.LState, o *eventObject) lua.LValue { return lua.LString(o.event.Old.String()) },
		"new": func(_ *lua.LState, o *eventObject) lua.LValue {
			return lua.LString(o.event.Server.State.String())
		},
		"cause":   func(_ *lua.LState, o *eventObject) lua.LValue { return object.TextOrNil(string(o.event.Result.Cause)) },
		"result":  func(L *lua.LState, o *eventObject) lua.LValue { return o.result(L) },
		"changes": func(L *lua.LState, o *eventObject) lua.LValue { return object.TextList(L, o.event.Changes) },
		"drift":   func(L *lua.LState, o *eventObject) lua.LValue { return driftList(L, o.event.Drift) },
	}
}

// ifEventHas wraps an optional field, so that it can be read on any event. If the event does not have the field, a list
// is empty and any other value is nil.
func ifEventHas(name string, read eventField) eventField {
	isList := name == "changes" || name == "drift"
	return func(L *lua.LState, o *eventObject) lua.LValue {
		if hasField(&o.event, name) {
			return read(L, o)
		}
		if isList {
			return L.NewTable()
		}
		o.missingFields = append(o.missingFields, name)
		return lua.LNil
	}
}

// explain adds [eventObject.missingFieldsNote] to the error of a handler. It modifies a copy, because the VM may return
// the same error to other callers.
func (o *eventObject) explain(err error) error {
	var e *vm.Error
	if !errors.As(err, &e) {
		return err
	}
	note := o.missingFieldsNote(e.Message)
	if note == "" {
		return err
	}
	explained := *e
	explained.Message += note
	return &explained
}

// missingFieldsNote returns a suffix for the message of a Lua error, which names the fields that the handler has read
// although the event does not have them. It returns "" if these are unlikely to be the cause.
func (o *eventObject) missingFieldsNote(message string) string {
	// A handler may read a missing field on purpose, as in "if ev.server then", and later fail for another reason. The
	// message is the only evidence of the cause: Lua's errors are plain strings that do not carry the offending value.
	mentionsNil := strings.Contains(message, "nil")
	if len(o.missingFields) == 0 || !mentionsNil {
		return ""
	}
	names := slices.Sorted(slices.Values(o.missingFields))
	names = slices.Compact(names)
	return fmt.Sprintf(" (the event %q has no %s)", o.event.Kind, strings.Join(names, " and no "))
}

// service returns the virtual server that the event concerns. The object shows the current state, unless a reload has
// removed the virtual server, in which case it shows the state at the time of the event.
func (o *eventObject) service() *virtualServer {
	vs := &virtualServer{rt: o.rt, key: o.event.Service.Spec.ServiceKey}
	if o.event.Service.Leaving {
		vs.view = o.event.Service
	}
	return vs
}

// server returns the real server that the event concerns. A server that has gone keeps its last tags.
func (o *eventObject) server(L *lua.LState) lua.LValue {
	vs, sv := o.service(), o.event.Server
	addr := sv.Destination.Addr
	listed := o.event.Service.Server(addr)
	wasListed := listed != nil && listed.Name == sv.Name
	if wasListed || vs.view != nil {
		return vs.server(L, sv)
	}

	_, successor := o.rt.findServer(L, vs.key, addr)
	if successor != nil && successor.Name != sv.Name {
		// The address and its shared object belong to another server by now.
		rs := vs.newServer(sv)
		rs.isSnapshot = true
		rs.tags = L.CreateTable(0, 1)
		(&serverTags{table: rs.tags}).update(sv.Tags)
		return o.rt.objects.servers.Object(L, rs)
	}
	if tags := o.rt.tagsIn(vs.key).servers[addr]; tags != nil && successor == nil {
		tags.update(sv.Tags)
	}
	return vs.server(L, sv)
}

// result returns the check result that has changed the state of the server.
func (o *eventObject) result(L *lua.LState) lua.LValue {
	r := o.event.Result
	return object.View(L, "result", eventResult{
		Outcome: r.Outcome.String(),
		Cause:   string(r.Cause),
		Reason:  r.Reason,
		Took:    r.Took.Seconds(),
		Advice:  r.Advice.String(),
	})
}

// An eventResult is the value of event.result. [object.View] exposes its fields to Lua.
type eventResult struct {
	// Outcome is "pass", "fail", "degraded" or "unknown".
	Outcome string
	// Cause is the kind of failure, such as "timeout". It is empty if the check passed.
	Cause string
	// Reason describes the result in one line.
	Reason string
	// Took is the duration of the check in seconds.
	Took float64
	// Advice is the weight that the check suggests, such as "weight 50 %". It is empty if there is none.
	Advice string
}

// String is what print shows, as in "fail: status 503, want 200".
func (r eventResult) String() string {
	if r.Reason == "" {
		return r.Outcome
	}
	return r.Outcome + ": " + r.Reason
}

// A difference is an item of event.drift: one change that something other than LuaVS has made to the IPVS table.
// [object.View] exposes its fields to Lua.
type difference struct {
	// Server is the address of the real server. It is empty if the virtual server itself was changed.
	Server string
	// Old and New are the settings before and after the change. Old is empty for an addition, and New for a removal.
	Old, New  string
	OldWeight int
	NewWeight int
	// Text describes the whole change in one line.
	Text string
}

// String returns the result of tostring in Lua.
func (d difference) String() string { return d.Text }

// driftList returns the value of event.drift.
func driftList(L *lua.LState, drift []plan.Difference) lua.LValue {
	return object.List(L, drift, func(d plan.Difference) lua.LValue {
		v := difference{Old: d.Old, New: d.New, OldWeight: d.OldWeight, NewWeight: d.NewWeight, Text: d.String()}
		if d.Addr.IsValid() {
			v.Server = d.Addr.String()
		}
		return object.View(L, "difference", v)
	})
}
