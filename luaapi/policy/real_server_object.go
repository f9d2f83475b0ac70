package policy

import (
	"cmp"
	"context"
	"math"
	"net/netip"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/files/textfile"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// A realServer is the Go value behind a real server object in Lua. The function real_server creates one for each
// declaration, and fields such as vs.servers create more whenever they are read. The state of the server belongs to the
// engine, and is looked up through service and dest.Addr.
type realServer struct {
	rt      *runtime
	service ipvs.ServiceKey
	name    string

	// dest holds the declared settings, or those of the last decision if isMember is true.
	dest ipvs.Destination

	// at is the position of the call of real_server.
	at host.Position

	// fields is the table of the declaration, if it has one, and checks are the checks that apply to the server. Both
	// are released once the policy has loaded.
	fields *lua.LTable
	checks []*checkObject

	// tags is the table of tags in the declaration, or nil.
	tags *lua.LTable

	// listedTagsAtCreation are the tags that the server had from a source or vs:add when this object was created.
	listedTagsAtCreation model.Tags

	// originAtCreation is rs.origin at the same time. It is empty unless the object was created from the server's state.
	originAtCreation string

	// These fields cache the Lua values of the address and the name. Each is nil until Lua first reads it.
	addrValue, ipValue, portValue, nameValue lua.LValue

	// view and serviceView are the snapshot that the object shows inside a policy function. If they are nil, the object
	// shows the current state.
	view        *model.ServerView
	serviceView *model.ServiceView

	// isSnapshot is true if a nil view means that the server has no state, instead of asking for the current state to
	// be looked up.
	isSnapshot bool

	// isValid is true if the table of the declaration has no errors.
	isValid bool

	// hasService is true once the server belongs to a virtual server.
	hasService bool

	// hasJoined is true for the object that the checks of a discovered or added server keep for its whole life.
	hasJoined bool

	// used is set once a virtual server has listed the declaration.
	used useMark

	// isMember is true for an item of vs.members. A policy function has selected it, and it need not be declared.
	isMember bool

	// tracked is true if the object stands for the director itself, in a check from the field track of a VIP. It then
	// has no virtual server.
	tracked bool
}

// object returns the Lua object for rs. It is always the same one for a server of a virtual server, unless rs shows a
// snapshot or the settings of a decision.
func (rs *realServer) object(L *lua.LState) lua.LValue {
	fresh := rs.rt.objects.servers.Object(L, rs)
	if rs.view != nil || rs.isMember {
		return fresh
	}
	log := rs.rt.VM.Undo()
	return rs.rt.objects.serversOf(log, rs.service).Intern(log, rs.dest.Addr, fresh)
}

// updateName gives the object of a check the name that its server has in this run, because a source can rename a server
// without removing it. The name is empty for a check that several servers share. The caller holds the VM lock.
func (rs *realServer) updateName(name string) {
	if rs.hasJoined && name != "" && name != rs.name {
		rs.name = name
		rs.nameValue = nil
	}
}

// current returns the state of the server, or nil if its virtual server does not have it. It raises a Lua error while
// the policy loads, and if the virtual server no longer exists.
func (rs *realServer) current(L *lua.LState) *model.ServerView {
	if rs.view != nil || rs.isSnapshot {
		return rs.view
	}
	if rs.rt.Loading.Load() {
		L.RaiseError("real_server %s: %s", rs.dest.Addr, stateUnknownWhileLoading)
	}
	v, err := rs.rt.view(L, rs.service)
	if err != nil {
		L.RaiseError("real_server %s: %v", rs.dest.Addr, err)
	}
	return v.Server(rs.dest.Addr)
}

// A serverField returns the value of one field of a real server object.
type serverField = func(*lua.LState, *realServer) lua.LValue

// stateField returns a field that read computes from the state of the server. If the virtual server does not have the
// server, the field has the value ifAbsent.
func stateField(ifAbsent lua.LValue, read func(*lua.LState, *model.ServerView) lua.LValue) serverField {
	return func(L *lua.LState, rs *realServer) lua.LValue {
		sv := rs.current(L)
		if sv == nil {
			return ifAbsent
		}
		return read(L, sv)
	}
}

// assessmentField returns a boolean field that read takes from the [model.Assessment] of the server.
func assessmentField(read func(model.Assessment) bool) serverField {
	return func(L *lua.LState, rs *realServer) lua.LValue {
		if rs.tracked {
			return lua.LFalse
		}
		vs := virtualServer{rt: rs.rt, key: rs.service, view: rs.serviceView}
		assessment := vs.Current(L).Assess(rs.dest.Addr)
		return lua.LBool(read(assessment))
	}
}

func originOf(sv *model.ServerView) string { return cmp.Or(sv.Origin, "declared") }

// wasSelected implements rs.selected.
func wasSelected(L *lua.LState, rs *realServer) lua.LValue {
	if rs.tracked {
		return lua.LFalse
	}
	vs := virtualServer{rt: rs.rt, key: rs.service, view: rs.serviceView}
	return lua.LBool(vs.Current(L).Basis.LastGood.Choice(rs.dest.Addr).ReturnedWeight() > 0)
}

// weightField returns a weight that read takes from the state of the server. The field falls back to the weight in dest
// while the policy loads, for an item of vs.members, and for a server that has no state.
func weightField(read func(*model.ServerView) int) serverField {
	return func(L *lua.LState, rs *realServer) lua.LValue {
		if rs.isMember || rs.rt.Loading.Load() {
			return lua.LNumber(rs.dest.Weight)
		}
		sv := rs.current(L)
		if sv == nil {
			return lua.LNumber(rs.dest.Weight)
		}
		return lua.LNumber(read(sv))
	}
}

func realServerClass() *object.Class[*realServer] {
	fields := realServerFields()
	for name, read := range fields {
		fields[name] = requireService(name, read)
	}
	addrFields(fields, func(rs *realServer) netip.AddrPort { return rs.dest.Addr })
	fields["addr"] = cachedField(fields["addr"], func(rs *realServer) *lua.LValue { return &rs.addrValue })
	fields["ip"] = cachedField(fields["ip"], func(rs *realServer) *lua.LValue { return &rs.ipValue })
	fields["port"] = cachedField(fields["port"], func(rs *realServer) *lua.LValue { return &rs.portValue })
	fields["name"] = cachedField(fields["name"], func(rs *realServer) *lua.LValue { return &rs.nameValue })

	return &object.Class[*realServer]{
		Name:   "real server",
		Fields: fields,
		Write: func(L *lua.LState, rs *realServer, field string, value lua.LValue) {
			if field != "weight" {
				L.RaiseError("a real server's %s cannot be written; weight can", field)
			}
			rs.setWeight(L, value)
		},
		Methods: map[string]func(*lua.LState, *realServer) int{
			"drain":       drainServer,
			"maintenance": maintainServer,
			"resume":      resumeServer,
		},
		Equal: func(a, b *realServer) bool { return a.dest.Addr == b.dest.Addr },
		Print: func(rs *realServer) string { return object.Titled("real_server", rs.name, rs.dest.Addr.String()) },
	}
}

// requireService wraps a field so that reading it raises a Lua error until the server belongs to a virtual server.
// Before that, the defaults for its settings are unknown.
func requireService(name string, read serverField) serverField {
	return func(L *lua.LState, rs *realServer) lua.LValue {
		if !rs.hasService {
			L.RaiseError("real_server %s: %s is unknown until the server belongs to a virtual server",
				rs.dest.Addr, name)
		}
		return read(L, rs)
	}
}

// cachedField wraps a constant field so that its Lua value is created only once, and kept in the variable that cache
// returns. A check in Lua reads such fields at every run.
func cachedField(read serverField, cache func(*realServer) *lua.LValue) serverField {
	return func(L *lua.LState, rs *realServer) lua.LValue {
		value := cache(rs)
		if *value == nil {
			*value = read(L, rs)
		}
		return *value
	}
}

// realServerFields returns the fields of a real server object, except for addr, ip and port.
func realServerFields() map[string]serverField {
	unknown := lua.LString(model.StateUnknown.String())
	return map[string]serverField{
		"name":     func(_ *lua.LState, rs *realServer) lua.LValue { return lua.LString(rs.name) },
		"forward":  func(_ *lua.LState, rs *realServer) lua.LValue { return lua.LString(rs.dest.Forward.String()) },
		"tags":     func(L *lua.LState, rs *realServer) lua.LValue { return rs.rt.tagsOf(L, rs) },
		"owners":   ownerList,
		"selected": wasSelected,
		"service": func(L *lua.LState, rs *realServer) lua.LValue {
			if rs.tracked {
				return lua.LNil
			}
			return rs.rt.serviceObject(L, rs.service)
		},

		"weight":           weightField(func(sv *model.ServerView) int { return sv.Configured }),
		"effective_weight": weightField(func(sv *model.ServerView) int { return sv.Destination.Weight }),
		"full_weight":      weightField(func(sv *model.ServerView) int { return sv.Destination.Weight + sv.WithheldWeight }),

		"serving": assessmentField(func(a model.Assessment) bool { return a.Serving }),
		"failed":  assessmentField(func(a model.Assessment) bool { return a.Failed }),
		"standby": assessmentField(func(a model.Assessment) bool { return a.Standby }),
		"primary": assessmentField(func(a model.Assessment) bool { return a.Primary }),

		"checks": stateField(lua.LNil, checkList),
		"tier": stateField(lua.LNumber(0), func(_ *lua.LState, sv *model.ServerView) lua.LValue {
			return lua.LNumber(sv.Tags.Tier())
		}),
		"state": stateField(unknown, func(_ *lua.LState, sv *model.ServerView) lua.LValue {
			return lua.LString(sv.State.String())
		}),
		"health": stateField(unknown, func(_ *lua.LState, sv *model.ServerView) lua.LValue {
			return lua.LString(sv.Health.String())
		}),
		"since": stateField(lua.LNil, func(_ *lua.LState, sv *model.ServerView) lua.LValue {
			return lua.LNumber(time.Since(sv.Since).Seconds())
		}),
		"origin": func(L *lua.LState, rs *realServer) lua.LValue {
			if sv := rs.current(L); sv != nil {
				return lua.LString(originOf(sv))
			}
			return object.TextOrNil(rs.originAtCreation)
		},
		"reason": stateField(lua.LString("not declared"), func(_ *lua.LState, sv *model.ServerView) lua.LValue {
			return object.TextOrNil(sv.Reason)
		}),
		"drained": stateField(lua.LFalse, func(_ *lua.LState, sv *model.ServerView) lua.LValue {
			return lua.LBool(!sv.AdminState.Out.IsZero())
		}),
		"suspect": stateField(lua.LFalse, func(_ *lua.LState, sv *model.ServerView) lua.LValue {
			return lua.LBool(!sv.Suspect.Since.IsZero())
		}),
		"refuses_clients": stateField(lua.LFalse, func(_ *lua.LState, sv *model.ServerView) lua.LValue {
			return lua.LBool(sv.RefusesClients)
		}),
		"forced": stateField(lua.LFalse, func(_ *lua.LState, sv *model.ServerView) lua.LValue {
			return lua.LBool(sv.Force != nil && sv.State == model.StateUp)
		}),
		"joining": stateField(lua.LFalse, func(_ *lua.LState, sv *model.ServerView) lua.LValue {
			return lua.LBool(sv.Joining)
		}),
		"was_standby": stateField(lua.LFalse, func(_ *lua.LState, sv *model.ServerView) lua.LValue {
			return lua.LBool(sv.WasStandby)
		}),
		"fails_in_registry": stateField(lua.LFalse, func(_ *lua.LState, sv *model.ServerView) lua.LValue {
			return lua.LBool(sv.FailsInRegistry)
		}),
		"replaced": stateField(lua.LFalse, func(_ *lua.LState, sv *model.ServerView) lua.LValue {
			return lua.LBool(sv.Replaced)
		}),
		"active_connections": counterField(stateField(lua.LNil, func(L *lua.LState, sv *model.ServerView) lua.LValue {
			misuse.NoteUnwatched(L, "active_connections")
			return lua.LNumber(sv.Active)
		})),
		"inactive_connections": counterField(stateField(lua.LNil, func(L *lua.LState, sv *model.ServerView) lua.LValue {
			misuse.NoteUnwatched(L, "inactive_connections")
			return lua.LNumber(sv.Inactive)
		})),
		"flaps": stateField(lua.LNil, func(_ *lua.LState, sv *model.ServerView) lua.LValue {
			return lua.LNumber(sv.Flaps)
		}),
		"held": stateField(lua.LNil, func(_ *lua.LState, sv *model.ServerView) lua.LValue {
			return lua.LNumber(max(0, time.Until(sv.HeldUntil).Seconds()))
		}),
		"stats": counterField(stateField(lua.LNil, func(L *lua.LState, sv *model.ServerView) lua.LValue {
			return object.StatsView(L, sv.Stats)
		})),
	}
}

// Service implements [rolllib.RealServer].
func (rs *realServer) Service() ipvs.ServiceKey { return rs.service }

// Addr implements [rolllib.RealServer].
func (rs *realServer) Addr() netip.AddrPort { return rs.dest.Addr }

// Subject implements callback.HashSubject.
func (rs *realServer) Subject() string { return rs.dest.Addr.String() }

// setWeight implements the assignment rs.weight = 3. It passes the weight to the engine, which makes a new decision
// for the virtual server and applies that to the kernel.
func (rs *realServer) setWeight(L *lua.LState, value lua.LValue) {
	if quoted, isInteger := textfile.Integer(lua.LVAsString(value)); isInteger {
		value = lua.LNumber(quoted)
	}
	weight, ok := args.Whole(roundWeight(value), 0, math.MaxInt32)
	if !ok {
		// A fraction is tolerated, but the message is the same as for a declared weight, which must be an integer.
		L.RaiseError("weight: want an integer from 0 to %d, got %s", math.MaxInt32, args.Show(value))
	}
	rs.rt.RequireActive(L, "weight")
	var err error
	vm.Wait(L, func(ctx context.Context) {
		err = rs.rt.Handle.SetWeight(ctx, rs.service, rs.dest.Addr, weight)
	})
	if err != nil {
		L.RaiseError("real_server %s: weight: %v", rs.dest.Addr, err)
	}
}

// roundWeight rounds a positive number to an integer, because a computed weight is often a fraction. It returns all
// other values unchanged. The caller must validate the result, which may still be too large, or infinite.
func roundWeight(v lua.LValue) lua.LValue {
	if n, ok := v.(lua.LNumber); ok && n > 0 {
		return lua.LNumber(check.RoundWeight(float64(n)))
	}
	return v
}

// withRoundedWeight applies [roundWeight] to the field weight of a table that a policy function has returned. If that
// changes the weight, it returns a copy, because the table belongs to the policy.
func withRoundedWeight(item *lua.LTable) *lua.LTable {
	weight := item.RawGetString("weight")
	rounded := roundWeight(weight)
	if rounded == weight {
		return item
	}
	clone := &lua.LTable{Metatable: item.Metatable}
	item.ForEach(clone.RawSet)
	clone.RawSetString("weight", rounded)
	return clone
}
