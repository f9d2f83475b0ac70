package engine

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/ipvs"
)

// Forwarding is what a diagnosis needs to know of a virtual server. It never changes.
type Forwarding struct {
	Name    string
	Spec    ipvs.Service
	Settled bool
	Silence model.Silence

	// Servers are those in rotation or, if a decision has left none, all of its servers.
	Servers []ipvs.Destination

	Kernel  *ipvs.Entry      // with its counters; nil if the kernel does not have the service
	ReadAt  time.Time        // of Kernel
	Failing []netip.AddrPort // servers that are down, or have failed their last health check
}

// Forwarding returns the virtual servers that the engine manages. It costs much less than a status, and does
// not read the kernel.
func (e *Engine) Forwarding(ctx context.Context) ([]Forwarding, error) {
	loops, err := e.runningLoops(ctx)
	if err != nil {
		return nil, err
	}
	var all []Forwarding
	for _, name := range slices.Sorted(maps.Keys(loops)) {
		l := loops[name]
		err := l.read(ctx, func() {
			for _, key := range l.services.sequence {
				if s := l.services.declared[key]; !key.IsMonitor() && s.phase != phaseForeign {
					all = append(all, s.forwarding())
				}
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (s *service) forwarding() Forwarding {
	f := Forwarding{Name: s.decl.Name, Spec: s.decl.Spec, Settled: s.isSettled(), Silence: s.decl.Silence, Kernel: s.actual, ReadAt: s.history.ReadAt}
	f.Servers = slices.DeleteFunc(slices.Clone(s.members), func(d ipvs.Destination) bool { return d.Weight == 0 })
	noneInRotation := f.Settled && len(f.Servers) == 0
	for _, srv := range s.servers {
		if noneInRotation {
			f.Servers = append(f.Servers, srv.Configured())
		}
		if srv.Health() == health.StateDown || srv.IsFalling() {
			f.Failing = append(f.Failing, srv.Addr())
		}
	}
	return f
}
