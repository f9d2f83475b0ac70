package luaapi

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/engine/model"
	"luavs/engine/vrrp"
	"luavs/luaapi/object"
	"luavs/luaapi/vm"
)

// eventFields returns the fields that an event has beside kind, at and reason. The others are nil, or
// an empty list.
func eventFields(kind engine.EventKind) []string {
	switch kind {
	case model.EventProblem, model.EventResolved:
		return []string{"name", "severity", "service", "server"}
	case engine.EventUp, engine.EventDown:
		return []string{"service", "server", "old", "new", "cause", "result"}
	case engine.EventAdded, engine.EventRemoved, engine.EventDrained:
		return []string{"service", "server", "old", "new", "cause"}
	case model.EventSuspect, model.EventTrusted:
		return []string{"service", "server"}
	case engine.EventQuorumLost, engine.EventQuorumGained, engine.EventQuorumFound:
		return []string{"service"}
	case vrrp.Master, vrrp.Backup, vrrp.Unfit, vrrp.Fit:
		return []string{"vip"}
	case engine.EventChange:
		return []string{"service", "changes"}
	case engine.EventDrift:
		return []string{"service", "changes", "drift"}
	}
	return nil // it is about the policy
}

// hasField reports whether an event has one of the fields that not all have. That of a problem depends on its subject.
func hasField(e *engine.Event, name string) bool {
	lacksSubject := name == "service" && e.Service == nil || name == "server" && e.Server == nil
	return !lacksSubject && slices.Contains(eventFields(e.Kind), name)
}

// eventObject is an event as its handlers see it.
type eventObject struct {
	rt     *runtime
	event  engine.Event
	absent []string // fields that were read although the event does not have them

	attempt int // of a remedy; 0 for other handlers
}

func eventClass() *object.Class[*eventObject] {
	fields := map[string]func(*lua.LState, *eventObject) lua.LValue{
		"kind": func(_ *lua.LState, o *eventObject) lua.LValue { return lua.LString(o.event.Kind) },
		"at": func(_ *lua.LState, o *eventObject) lua.LValue {
			return lua.LNumber(float64(o.event.At.UnixNano()) / 1e9)
		},
		"reason": func(_ *lua.LState, o *eventObject) lua.LValue { return lua.LString(o.event.Reason) },
		"attempt": func(_ *lua.LState, o *eventObject) lua.LValue {
			if o.attempt == 0 {
				return lua.LNil
			}
			return lua.LNumber(o.attempt)
		},
	}
	for name, read := range map[string]func(*lua.LState, *eventObject) lua.LValue{
		"service":  func(L *lua.LState, o *eventObject) lua.LValue { return o.rt.objects.services.Object(L, o.subject()) },
		"server":   func(L *lua.LState, o *eventObject) lua.LValue { return o.subject().server(L, o.event.Server) },
		"vip":      func(L *lua.LState, o *eventObject) lua.LValue { return o.rt.vipObject(L, o.event.VIP) },
		"name":     func(_ *lua.LState, o *eventObject) lua.LValue { return lua.LString(o.event.Problem.Name) },
		"severity": func(_ *lua.LState, o *eventObject) lua.LValue { return lua.LString(o.event.Problem.Severity) },
		"old":      func(_ *lua.LState, o *eventObject) lua.LValue { return lua.LString(o.event.Old.String()) },
		"new":      func(_ *lua.LState, o *eventObject) lua.LValue { return lua.LString(o.event.Server.State.String()) },
		"cause":    func(_ *lua.LState, o *eventObject) lua.LValue { return textOrNil(string(o.event.Result.Cause)) },
		"result":   func(L *lua.LState, o *eventObject) lua.LValue { return o.result(L) },
		"changes": func(L *lua.LState, o *eventObject) lua.LValue {
			return object.List(L, o.event.Changes, func(line string) lua.LValue { return lua.LString(line) })
		},
		"drift": func(L *lua.LState, o *eventObject) lua.LValue { return driftList(L, o.event.Drift) },
	} {
		fields[name] = func(L *lua.LState, o *eventObject) lua.LValue {
			switch {
			case hasField(&o.event, name):
				return read(L, o)
			case name == "changes" || name == "drift":
				return L.NewTable()
			}
			o.absent = append(o.absent, name)
			return lua.LNil
		}
	}
	return &object.Class[*eventObject]{
		Name:   "event",
		Fields: fields,
		Print:  func(o *eventObject) string { return fmt.Sprintf("%s of %s", o.event.Kind, subjectName(o.event)) },
	}
}

// explain returns an error of a handler with the hint. The error itself stays as it is: the VM may
// report it to others, too.
func (o *eventObject) explain(err error) error {
	var e *vm.Error
	if !errors.As(err, &e) {
		return err
	}
	hint := o.hint(e.Message)
	if hint == "" {
		return err
	}
	explained := *e
	explained.Message += hint
	return &explained
}

// hint says, for an error about nil, which fields were read that the event does not have.
func (o *eventObject) hint(text string) string {
	if len(o.absent) == 0 || !strings.Contains(text, "nil") {
		return ""
	}
	slices.Sort(o.absent)
	return fmt.Sprintf(" (the event %q has no %s)", o.event.Kind, strings.Join(slices.Compact(o.absent), " and no "))
}

// subject returns the virtual server that the event is about: its present state, or
// its last state if it is no longer declared.
func (o *eventObject) subject() *virtualServer {
	vs := &virtualServer{rt: o.rt, key: o.event.Service.Spec.ServiceKey}
	if o.event.Service.Leaving {
		vs.view = o.event.Service
	}
	return vs
}

// result returns the check result that changed the server's state.
func (o *eventObject) result(L *lua.LState) lua.LValue {
	r := o.event.Result
	return object.View(L, "result", eventResult{
		Outcome: r.Outcome.String(), Cause: string(r.Cause), Reason: r.Reason, Took: r.Took.Seconds(), Advice: r.Advice.String(),
	})
}

// eventResult is a check result as event handlers see it.
type eventResult struct {
	Outcome string  // "pass", "fail", "degraded" or "unknown"
	Cause   string  // the kind of failure; empty for a pass
	Reason  string  // one line for people
	Took    float64 // seconds
	Advice  string  // the suggested weight, such as "weight 50 %"; empty for none
}

// difference is one change made outside LuaVS, as event handlers see it.
type difference struct {
	Server    string // the address; empty: the virtual server itself
	Old, New  string // the settings; empty if it did not exist, or no longer exists
	OldWeight int
	NewWeight int
	Text      string // the whole change in one line
}

// driftList returns the changes made outside LuaVS.
func driftList(L *lua.LState, drift []engine.Difference) lua.LValue {
	return object.List(L, drift, func(d engine.Difference) lua.LValue {
		v := difference{Old: d.Old, New: d.New, OldWeight: d.OldWeight, NewWeight: d.NewWeight, Text: d.String()}
		if d.Addr.IsValid() {
			v.Server = d.Addr.String()
		}
		return object.View(L, "difference", v)
	})
}
