package simulate

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/cmd/luavs/simulate/faults"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/vm"
)

// noteDrain records the first drain of each line of the policy. It leaves out those of the built-in library, such as a
// roll's, which its user cannot change.
func (o *observer) noteDrain(L *lua.LState, service ipvs.ServiceKey, server netip.AddrPort) {
	ctx := vm.Context(L)
	caller, _ := vm.Caller(L)
	isOfLibrary := caller != nil && strings.HasPrefix(caller.SourceName, host.LibraryPrefix)
	if isOfLibrary || model.RunOf(ctx) == nil {
		return
	}
	position := host.Here(L).String()
	o.record(func(out *faults.Outcome) {
		isKnown := slices.ContainsFunc(out.Drains, func(d faults.Drain) bool { return d.Position == position })
		if isKnown || o.isOver {
			return
		}
		o.draining = appendNew(o.draining, wholeRun(ctx))
		out.Drains = append(out.Drains, faults.Drain{
			At: o.offset(time.Now()), Position: position, Run: o.drainingRun(ctx), Service: service.String(), Server: server.String(),
		})
	})
}

// markUnfinishedDrains records which of the draining runs still continue. The caller holds the lock.
func (o *observer) markUnfinishedDrains() {
	for i, drain := range o.outcome.Drains {
		o.outcome.Drains[i].IsUnfinished = o.draining[drain.Run-1].Ended() == nil
	}
}

// drainingRun identifies the run of a context if that has drained a server. The caller holds the lock.
func (o *observer) drainingRun(ctx context.Context) faults.RunID {
	return faults.RunID(slices.Index(o.draining, wholeRun(ctx)) + 1)
}

// wholeRun returns the run of the job or handler to which a context belongs, including that of its tasks, or nil.
func wholeRun(ctx context.Context) *model.Run {
	run := model.RunOf(ctx)
	for run != nil && run.Parent != nil {
		run = run.Parent
	}
	return run
}

// drainedByPolicy returns the addresses of the servers that the policy has drained or put in maintenance.
func (t *test) drainedByPolicy() (addrs []string) {
	for _, service := range t.lb().services() {
		for _, srv := range service.View.Servers {
			if slices.ContainsFunc(srv.Owners(), isOfPolicy) {
				addrs = append(addrs, srv.Destination.Addr.String())
			}
		}
	}
	return addrs
}
