package policy

import (
	"context"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/leadership"
	"luavs/engine/ha/vrrp"
	"luavs/internal/clock/pausable"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// A director that has only just got the clients of a virtual server counts too few. A job that trusted it would take a
// busy site for idle, so its reads wait.

const (
	// countersSettle is how long clients need to reconnect, and a rate needs to reach 98% of its true value.
	countersSettle = 30 * time.Second

	// countersPoll is how often a waiting job looks whether this director still has the VIP.
	countersPoll = time.Second
)

// awaitCounters lets a job wait until the counters of a virtual server have settled. That does not count towards its
// timeout. A backup does not wait, because it would do so for ever.
func (rt *runtime) awaitCounters(L *lua.LState, key ipvs.ServiceKey) {
	if work.JobRunOf(vm.Context(L)) == nil || key.IsMonitor() {
		return
	}
	left, serves := rt.untilCountersSettle(key)
	for serves && left > 0 {
		vm.Wait(L, func(ctx context.Context) {
			clock := pausable.Of(ctx)
			clock.Pause()
			defer clock.Resume()
			select {
			case <-ctx.Done():
			case <-time.After(min(left, countersPoll)):
			}
		})
		left, serves = rt.untilCountersSettle(key)
		if !serves {
			L.RaiseError("cannot count the clients of %v, because this director has lost the VIP while the job waited for them", key)
		}
	}
}

// untilCountersSettle returns how long that will take, and whether this director gets the clients at all.
func (rt *runtime) untilCountersSettle(key ipvs.ServiceKey) (left time.Duration, serves bool) {
	var vips []vrrp.Status
	if rt.vips != nil {
		vips = leadership.VRRPsOf(rt.vips.Status(), key.Addr.Addr())
	}
	since, serves := rt.started, len(vips) == 0
	for _, vip := range vips {
		if vip.State == vrrp.Master {
			since, serves = schedule.Latest(since, vip.Since), true
		}
	}
	if since.After(time.Now()) {
		return 0, serves // The clock was set back.
	}
	return time.Until(since.Add(countersSettle)), serves
}

// counterField returns a field of a real server for which a job waits.
func counterField(read serverField) serverField {
	return func(L *lua.LState, rs *realServer) lua.LValue {
		if rs.hasService {
			rs.rt.awaitCounters(L, rs.service)
		}
		return read(L, rs)
	}
}
