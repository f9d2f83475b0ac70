package control

import (
	"context"
	"net/netip"
	"time"

	"luavs/engine/health/server"
	"luavs/ipvs"
)

// This file tells the checks of a server that a remedy, a notifier or a roll is waiting for their results.

func (c *policyAPI) ConfirmFailure(
	ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, due time.Time,
) (isConfirmed bool) {
	c.withServer(ctx, key, addr, func(srv *server.Server) { isConfirmed = srv.ConfirmFailure(due, time.Now()) })
	return isConfirmed
}

func (c *policyAPI) Repaired(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, countsFor time.Duration) {
	c.withServer(ctx, key, addr, func(srv *server.Server) {
		for _, m := range srv.Checks() {
			m.Repaired(time.Now(), countsFor)
		}
	})
}

// withServer calls f in the loop that has a server, if there is one. A notifier can cover other policies than its own.
func (c *policyAPI) withServer(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, f func(*server.Server)) {
	hasService := func(l policyLoop) bool {
		_, found := l.services.views.Load(key)
		return found
	}
	// This fails only if the caller or the engine is stopping.
	_ = c.l.shared.readLoops(ctx, hasService, func(l policyLoop) {
		if s := l.services.declared[key]; s != nil && s.server(addr) != nil {
			f(s.server(addr))
		}
	})
}

// awaitReplicas passes the deadline of a roll on to the machines of the standbys in a service. They may fail in any
// service while their primary restarts, and the roll waits for them too.
func awaitReplicas(rolled *service, all map[ipvs.ServiceKey]*service, deadline time.Time) {
	isReplica := map[netip.Addr]bool{}
	for _, srv := range rolled.roster.Listed() {
		if srv.WasStandby() {
			isReplica[srv.Addr().Addr()] = true
		}
	}
	if len(isReplica) == 0 {
		return
	}
	for _, s := range all {
		for _, srv := range s.roster.Listed() {
			if isReplica[srv.Addr().Addr()] {
				srv.AwaitHealth(deadline, time.Now())
			}
		}
	}
}
