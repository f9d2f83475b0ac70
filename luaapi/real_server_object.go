package luaapi

import (
	"cmp"
	"net/netip"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/host"
	"luavs/luaapi/object"
)

// realServer is a real server as a policy declares it, and as Lua code sees it later.
type realServer struct {
	rt      *runtime
	at      host.Position // of real_server
	fields  *lua.LTable   // its table, while the policy loads; nil if it has none
	clean   bool          // its table has no mistakes
	adopted bool          // a virtual server has it
	used    bool          // a virtual server has declared it, even if that was rolled back
	service ipvs.ServiceKey

	name string
	dest ipvs.Destination // as declared; for a member, as the last decision has it

	addr, ip, port, title lua.LValue  // Lua values of dest and name, made at their first use
	tags                  *lua.LTable // as declared
	listed                model.Tags  // when the object was made

	checks []*checkObject // while the policy loads

	member bool // comes from a decision, and is perhaps not declared
	frozen bool // shows view and never newer data
	view   *engine.ServerView
	within *engine.ServiceView // that view is part of; nil for the newest state

	tracked bool // stands for the director in a tracked check, and has no virtual server
}

// current returns the server's state; nil if it is not declared.
func (rs *realServer) current(L *lua.LState) *engine.ServerView {
	if rs.view != nil || rs.frozen {
		return rs.view
	}
	if rs.rt.Loading.Load() {
		L.RaiseError("real_server %s: its state is unknown while the policy loads; read it in a check, a policy function, a job or an event handler", rs.dest.Addr)
	}
	v, err := rs.rt.view(L, rs.service)
	if err != nil {
		L.RaiseError("real_server %s: %v", rs.dest.Addr, err)
	}
	return v.Server(rs.dest.Addr)
}

// fromView returns the reader of a field that depends on the server's state. A server
// that is not declared has the value otherwise.
func fromView(read func(*lua.LState, *engine.ServerView) lua.LValue, otherwise lua.LValue) func(*lua.LState, *realServer) lua.LValue {
	return func(L *lua.LState, rs *realServer) lua.LValue {
		if sv := rs.current(L); sv != nil {
			return read(L, sv)
		}
		return otherwise
	}
}

// assessed returns the reader of a part of the server's assessment.
func assessed(part func(model.Assessment) bool) func(*lua.LState, *realServer) lua.LValue {
	return func(L *lua.LState, rs *realServer) lua.LValue {
		if rs.tracked {
			return lua.LFalse
		}
		vs := virtualServer{rt: rs.rt, key: rs.service, view: rs.within}
		return lua.LBool(part(vs.current(L).Assess(rs.dest.Addr)))
	}
}

// weightBy returns the reader of a weight. It comes from the server's state, or from
// the declaration while the policy loads; a member has the weight of the decision.
func weightBy(read func(*engine.ServerView) int) func(*lua.LState, *realServer) lua.LValue {
	return func(L *lua.LState, rs *realServer) lua.LValue {
		if !rs.member && !rs.rt.Loading.Load() {
			if sv := rs.current(L); sv != nil {
				return lua.LNumber(read(sv))
			}
		}
		return lua.LNumber(rs.dest.Weight)
	}
}

func realServerClass() *object.Class[*realServer] {
	c := &object.Class[*realServer]{
		Name:   "real server",
		Fields: realServerFields(),
		Write: func(L *lua.LState, rs *realServer, field string, value lua.LValue) {
			if field != "weight" {
				L.RaiseError("a real server's %s cannot be written; weight can", field)
			}
			rs.setWeight(L, value)
		},
		Methods: map[string]func(*lua.LState, *realServer) int{
			"drain": drainServer, "maintenance": maintainServer, "resume": resumeServer,
		},
		Equal: func(a, b *realServer) bool { return a.dest.Addr == b.dest.Addr },
		Print: func(rs *realServer) string { return object.Titled("real_server", rs.name, rs.dest.Addr.String()) },
	}
	addrFields(c.Fields, func(rs *realServer) netip.AddrPort { return rs.dest.Addr })
	for field, slot := range map[string]func(*realServer) *lua.LValue{
		"addr": func(rs *realServer) *lua.LValue { return &rs.addr },
		"ip":   func(rs *realServer) *lua.LValue { return &rs.ip },
		"port": func(rs *realServer) *lua.LValue { return &rs.port },
		"name": func(rs *realServer) *lua.LValue { return &rs.title },
	} {
		c.Fields[field] = cached(slot, c.Fields[field])
	}
	return c
}

// cached returns a reader that reads a constant field once and keeps its Lua value.
func cached(slot func(*realServer) *lua.LValue, read func(*lua.LState, *realServer) lua.LValue) func(*lua.LState, *realServer) lua.LValue {
	return func(L *lua.LState, rs *realServer) lua.LValue {
		value := slot(rs)
		if *value == nil {
			*value = read(L, rs)
		}
		return *value
	}
}

// realServerFields returns the fields besides the address. Reading them is an error
// before a virtual server has the server, because its defaults are unknown until then.
func realServerFields() map[string]func(*lua.LState, *realServer) lua.LValue {
	number := func(n uint32) lua.LValue { return lua.LNumber(n) }
	fields := map[string]func(*lua.LState, *realServer) lua.LValue{
		"name":    func(_ *lua.LState, rs *realServer) lua.LValue { return lua.LString(rs.name) },
		"weight":  weightBy(func(sv *engine.ServerView) int { return sv.Configured }),
		"forward": func(_ *lua.LState, rs *realServer) lua.LValue { return lua.LString(rs.dest.Forward.String()) },
		"service": func(L *lua.LState, rs *realServer) lua.LValue {
			if rs.tracked {
				return lua.LNil
			}
			return rs.rt.objects.services.Object(L, &virtualServer{rt: rs.rt, key: rs.service})
		},
		"tags": func(L *lua.LState, rs *realServer) lua.LValue { return rs.rt.tagsOf(L, rs) },
		"tier": fromView(func(_ *lua.LState, sv *engine.ServerView) lua.LValue { return lua.LNumber(sv.Tags.Tier()) }, lua.LNumber(0)),
		"state": fromView(func(_ *lua.LState, sv *engine.ServerView) lua.LValue {
			return lua.LString(sv.State.String())
		}, lua.LString(engine.StateUnknown.String())),
		"since": fromView(func(_ *lua.LState, sv *engine.ServerView) lua.LValue {
			return lua.LNumber(time.Since(sv.Since).Seconds())
		}, lua.LNil),
		"origin": fromView(func(_ *lua.LState, sv *engine.ServerView) lua.LValue {
			return lua.LString(cmp.Or(sv.Origin, "declared"))
		}, lua.LNil),
		"reason": fromView(func(_ *lua.LState, sv *engine.ServerView) lua.LValue { return textOrNil(sv.Reason) }, lua.LString("not declared")),
		"health": fromView(func(_ *lua.LState, sv *engine.ServerView) lua.LValue {
			return lua.LString(sv.Health.String())
		}, lua.LString(engine.StateUnknown.String())),
		"drained":              fromView(func(_ *lua.LState, sv *engine.ServerView) lua.LValue { return lua.LBool(!sv.Mark.Out.IsZero()) }, lua.LFalse),
		"suspect":              fromView(func(_ *lua.LState, sv *engine.ServerView) lua.LValue { return lua.LBool(!sv.Suspect.Since.IsZero()) }, lua.LFalse),
		"was_standby":          fromView(func(_ *lua.LState, sv *engine.ServerView) lua.LValue { return lua.LBool(sv.WasStandby) }, lua.LFalse),
		"active_connections":   fromView(func(_ *lua.LState, sv *engine.ServerView) lua.LValue { return number(sv.Active) }, lua.LNil),
		"inactive_connections": fromView(func(_ *lua.LState, sv *engine.ServerView) lua.LValue { return number(sv.Inactive) }, lua.LNil),
		"effective_weight":     weightBy(func(sv *engine.ServerView) int { return sv.Destination.Weight }),
		"flaps":                fromView(func(_ *lua.LState, sv *engine.ServerView) lua.LValue { return lua.LNumber(sv.Flaps) }, lua.LNil),
		"held": fromView(func(_ *lua.LState, sv *engine.ServerView) lua.LValue {
			return lua.LNumber(max(0, time.Until(sv.HeldUntil).Seconds()))
		}, lua.LNil),
		"stats":   fromView(func(L *lua.LState, sv *engine.ServerView) lua.LValue { return object.StatsView(L, sv.Stats) }, lua.LNil),
		"checks":  fromView(checkList, lua.LNil),
		"owners":  ownerList,
		"serving": assessed(func(a model.Assessment) bool { return a.Serving }),
		"failed":  assessed(func(a model.Assessment) bool { return a.Failed }),
		"standby": assessed(func(a model.Assessment) bool { return a.Standby }),
	}
	for name, read := range fields {
		fields[name] = func(L *lua.LState, rs *realServer) lua.LValue {
			if !rs.adopted {
				L.RaiseError("real_server %s: %s is unknown until the server belongs to a virtual server", rs.dest.Addr, name)
			}
			return read(L, rs)
		}
	}
	return fields
}
