package rolllib

import (
	"cmp"
	"context"
	"errors"
	"net/netip"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/jobs/rollout"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// rules lets one run of a roll job query a [rollout.Roll]. The VM lock guards it.
type rules struct {
	rolls *Rolls
	roll  rollout.Roll
	// services begins with the rolled virtual server.
	services []VirtualServer

	// views has the last state of each virtual server by its address.
	views map[string]*model.ServiceView
	// servers has the object of each server that has had its turn, because a source may drop it during its update.
	servers map[rolledServer]lua.LValue
}

type rolledServer struct{ service, addr string }

// newRules reads the arguments SERVICES, OWNER and KEEP, and selects the servers.
func (r *Rolls) newRules(L *lua.LState) *rules {
	run := &rules{rolls: r, views: map[string]*model.ServiceView{}, servers: map[rolledServer]lua.LValue{}}
	run.roll = rollout.Roll{
		Owner:  model.OwnerPolicy.Named(L.CheckString(2)),
		Keep:   lua.LVAsString(L.Get(3)),
		Batch:  1,
		Policy: r.env.Handle,
	}
	services := L.CheckTable(1)
	for i := range services.Len() {
		vs, _ := virtualServers.Value(services.RawGetInt(i + 1))
		run.services = append(run.services, vs)
	}
	run.observe(L)
	return run
}

// withLease implements with_lease(SERVICES, OWNER, KEEP, f, HAS_WAITED), which calls f with the rules for one run.
// If the run may not begin, it returns the refusal and its kind instead.
func (r *Rolls) withLease(L *lua.LState) int {
	run := r.newRules(L)
	ctx := vm.Context(L)
	endRoll := work.NoteRoll(ctx)
	defer endRoll()
	hasWaited := L.ToBool(5)
	var end func(interruption error)
	var refusal error
	vm.Uncounted(L, func() { end, refusal = run.roll.BeginJob(ctx, hasWaited) })
	if refusal != nil {
		L.Push(lua.LString(refusal.Error()))
		L.Push(kindOfRefusal(refusal))
		return 2
	}

	// A task that is cancelled or over its limits runs no more Lua code, so only Go can clean up after it.
	failure := errors.New("its job has failed")
	defer vm.Uncounted(L, func() { end(r.interruption(ctx, failure)) })
	L.CallByParam(lua.P{Fn: L.CheckFunction(4)}, run.table(L))
	failure = nil
	return 0
}

// kindOfRefusal returns a luavs.roll.Refusal; see lib/roll/job.lua.
func kindOfRefusal(refusal error) lua.LString {
	switch {
	case errors.Is(refusal, rollout.ErrJobRunning):
		return "job"
	case errors.Is(refusal, rollout.ErrStillUpdating):
		return "update"
	case errors.Is(refusal, rollout.ErrInterrupted):
		return "final"
	}
	return "lease"
}

// interruption returns why a run has ended early, or nil. For a reload or a stop, that is [model.ErrNotInForce].
func (r *Rolls) interruption(ctx context.Context, failure error) error {
	cause := context.Cause(ctx)
	if errors.Is(cause, vm.ErrClosed) || r.env.Handle.Over() {
		return model.ErrNotInForce
	}
	return cmp.Or(cause, failure)
}

// expireLeftovers implements expire_leftovers(SERVICES, OWNER).
func (r *Rolls) expireLeftovers(L *lua.LState) int {
	run := r.newRules(L)
	// This fails only if the policy has been replaced, and then its successor does the same.
	vm.Uncounted(L, func() { _ = run.roll.ExpireLeftovers(vm.Context(L)) })
	return 0
}

func (r *rules) table(L *lua.LState) *lua.LTable {
	return L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{
		"next":          r.next,
		"keep":          r.keep,
		"lapse":         r.lapse,
		"begin_update":  r.beginUpdate,
		"end_update":    r.endUpdate,
		"has_recovered": r.hasRecovered,
	})
}

// observe passes the present state to the roll. That may wait for the engine, so it is outside the CPU budget.
func (r *rules) observe(L *lua.LState) {
	for _, vs := range r.services {
		r.views[vs.Key().String()] = vs.Current(L)
	}
	vm.Uncounted(L, func() {
		var all []*status.ServiceStatus
		for _, vs := range r.services {
			all = append(all, new(status.OfService(r.views[vs.Key().String()])))
		}
		r.roll.Observe(vm.Context(L), all)
	})
}

// next implements next(). It returns the next machine or nil, whether that may go now, and the servers that were
// skipped because of another owner.
func (r *rules) next(L *lua.LState) int {
	r.observe(L)
	skipped := L.NewTable()
	batch, mayGo := r.roll.Next(func(machine []history.Subject, owner model.Owner) {
		if owner == "" {
			return
		}
		fields := L.CreateTable(0, 2)
		fields.RawSetString("server", lua.LString(machine[0].Server))
		fields.RawSetString("owner", lua.LString(owner))
		skipped.Append(fields)
	})
	machine := lua.LNil
	if len(batch) > 0 {
		r.remember(L, batch[0])
		machine = r.list(L, batch[0])
	}
	L.Push(machine)
	L.Push(lua.LBool(mayGo))
	L.Push(skipped)
	return 3
}

// remember keeps the objects of servers that the last views have.
func (r *rules) remember(L *lua.LState, machine []history.Subject) {
	for _, s := range machine {
		view := r.views[s.Service]
		server := view.Server(netip.MustParseAddrPort(s.Addr))
		r.servers[rolledServer{s.Service, s.Addr}] = r.rolls.policy.Server(L, view.Spec.ServiceKey, server)
	}
}

func (r *rules) list(L *lua.LState, servers []history.Subject) lua.LValue {
	objectOf := func(s history.Subject) lua.LValue { return r.servers[rolledServer{s.Service, s.Addr}] }
	return object.List(L, servers, objectOf)
}

// keep implements keep(VS).
func (r *rules) keep(L *lua.LState) int {
	vs := virtualServers.Argument(L, 1, "keep")
	L.Push(lua.LString(r.roll.KeepOf(vs.Key().String())))
	return 1
}

// lapse implements lapse(), which says what has happened to an updated server, or returns nil and whether the roll must
// wait for a suspect.
func (r *rules) lapse(L *lua.LState) int {
	r.observe(L)
	server, what := r.roll.Lapse()
	if what == "" {
		L.Push(lua.LNil)
		L.Push(lua.LBool(r.roll.AwaitsSuspect()))
		return 2
	}
	L.Push(lua.LString(server.Server + " " + what))
	return 1
}

// beginUpdate implements begin_update(), which returns why the update must not begin, or nil.
func (r *rules) beginUpdate(L *lua.LState) int {
	r.observe(L)
	err := r.roll.BeginUpdate()
	if err == nil {
		return 0
	}
	L.Push(lua.LString(err.Error()))
	return 1
}

// endUpdate implements end_update(), which returns the servers and the replicas that must recover.
func (r *rules) endUpdate(L *lua.LState) int {
	var expected, replicas []history.Subject
	vm.Uncounted(L, func() { expected, replicas = r.roll.EndUpdate(vm.Context(L)) })
	L.Push(r.list(L, expected))
	L.Push(r.list(L, replicas))
	return 2
}

// hasRecovered implements has_recovered(RS).
func (r *rules) hasRecovered(L *lua.LState) int {
	rs := realServers.Argument(L, 1, "has_recovered")
	server := history.Subject{Service: rs.Service().String(), Addr: rs.Addr().String()}

	// The job asks about each server of a machine in turn. Reading all virtual servers for each would cost the square of
	// their number, so a recovery in a view that is still current is enough.
	isCurrent := r.rolls.env.Handle.AtHand(rs.Service()) == r.views[server.Service]
	if !isCurrent || !r.roll.HasRecovered(server) {
		r.observe(L)
	}
	L.Push(lua.LBool(r.roll.HasRecovered(server)))
	return 1
}
