package engine

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/plan"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// This file has the invariants that TestChaos verifies after each step. A server or a service is calm if no event has
// concerned it for so long that the engine must have caught up. Only then is its state predictable.

// verify checks all invariants.
func (c *chaos) verify() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if got := c.foreignTable(); got != c.foreign {
		c.Errorf("after %s: the services of other programs are\n%s, want\n%s", c.lastEvent, got, c.foreign)
	}
	if gap := time.Since(c.jobRanAt); gap > maxJobGap {
		c.Errorf("after %s: the job that is due each second has not run for %v", c.lastEvent, gap)
	}

	for _, s := range c.services {
		// A service that is missing from the kernel is treated like one without servers.
		var entry ipvs.Entry
		if table := mustTable(c.T, c.Memory, s.key()); len(table) > 0 {
			entry = table[0]
		}
		for _, srv := range s.servers {
			c.verifyServer(srv, plan.HasWeight(&entry, srv.addr))
		}
		c.verifyService(s, entry)
	}
}

// verifyServer checks that a server is in rotation just if it must be, as far as that is predictable.
func (c *chaos) verifyServer(srv *chaosServer, inRotation bool) {
	if c.isNetworkDown {
		if srv.mustSurviveOutage && !inRotation {
			c.Errorf("%v was removed while the director's network is down, want it to stay", srv.addr)
		}
		return
	}
	if !srv.isPredictable() {
		return
	}

	c.serversVerified++
	if want := srv.mustServe(); inRotation != want {
		c.Errorf("after %s: %v is in rotation: got %v, want %v", c.lastEvent, srv.addr, inRotation, want)
		c.Logf("its mode is %s; marked: %v; unlisted: %v; last disturbed %v ago",
			srv.mode, srv.isMarked, srv.isUnlisted, time.Since(srv.disturbedAt))
	}
}

// verifyService checks the whole entry of a service, if it and all its servers are predictable. The servers that must
// serve have their declared weights. If there are none, a policy function selects the sorry server.
func (c *chaos) verifyService(s *chaosService, entry ipvs.Entry) {
	isUnpredictable := func(srv *chaosServer) bool { return !srv.isPredictable() }
	if c.isNetworkDown || !s.isCalm() || slices.ContainsFunc(s.servers, isUnpredictable) {
		return
	}

	want := map[netip.AddrPort]int{}
	for _, srv := range s.servers {
		if srv.mustServe() {
			want[srv.addr] = srv.weight(c.version)
		}
	}
	if len(want) == 0 && s.hasPolicyFunction() {
		want[tabletest.RIP(chaosSorryServer)] = 1
	}

	c.servicesVerified++
	if entry.Scheduler != chaosScheduler {
		c.Errorf("after %s: %v has the scheduler %q, want %q", c.lastEvent, s.key(), entry.Scheduler, chaosScheduler)
	}
	if got := c.weightsIn(entry); !maps.Equal(got, want) {
		c.Errorf("after %s: %v has the weights %v, want %v", c.lastEvent, s.key(), got, want)
	}
}

// weightsIn returns the weights of an entry's destinations. It leaves out servers that are rightly at weight 0, because
// they may stay in the table while they drain.
func (c *chaos) weightsIn(entry ipvs.Entry) map[netip.AddrPort]int {
	weights := map[netip.AddrPort]int{}
	for _, d := range entry.Destinations {
		srv, isKnown := c.serverAt[d.Addr]
		mayBeDraining := isKnown && !srv.mustServe() && d.Weight == 0
		if !mayBeDraining {
			weights[d.Addr] = d.Weight
		}
	}
	return weights
}
