package control

import (
	"context"
	"net/netip"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/ipvs"
)

// Forwarding is an immutable snapshot of a virtual server, for diagnosing why traffic does not reach its servers.
type Forwarding struct {
	Name string
	Spec ipvs.Service
	// Settled is true once the policy has made its first decision.
	Settled bool
	Silence problem.Silence

	// Servers holds the servers in rotation or, if a decision has left none, all servers. Those of a closed virtual
	// server are left out, because they may be switched off.
	Servers []ipvs.Destination

	// Kernel is the entry in the IPVS table with its counters, or nil if the kernel does not have the service.
	Kernel *ipvs.Entry
	// ReadAt is when Kernel was read.
	ReadAt time.Time
	// Failing holds the servers that are down, are forced up but dead, or have begun to fail a health check.
	Failing []netip.AddrPort
}

// Forwarding returns the virtual servers that the engine manages. It costs much less than a status, and does
// not read the kernel.
func (e *Engine) Forwarding(ctx context.Context) ([]Forwarding, error) {
	var all []Forwarding
	err := e.readLoops(ctx, everyLoop, func(l policyLoop) {
		for s := range l.services.inOrder() {
			if !s.key().IsMonitor() && s.phase != phaseForeign {
				all = append(all, s.forwarding())
			}
		}
	})
	if err != nil {
		return nil, err
	}
	return all, nil
}

func (s *service) forwarding() Forwarding {
	f := Forwarding{
		Name:    s.decl.Name,
		Spec:    s.decl.Spec,
		Settled: s.isSettled(),
		Silence: s.decl.Silence,
		Servers: filter(s.members, hasWeight),
		Kernel:  s.entry.Actual,
		ReadAt:  s.history.ReadAt,
	}
	noneInRotation := f.Settled && len(f.Servers) == 0 && s.closure == nil
	for _, srv := range s.roster.Listed() {
		if noneInRotation {
			f.Servers = append(f.Servers, srv.Configured())
		}
		if srv.Health() == model.StateDown || srv.IsDead() || srv.IsFalling() {
			f.Failing = append(f.Failing, srv.Addr())
		}
	}
	return f
}
