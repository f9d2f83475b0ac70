package engine

import (
	"fmt"

	"luavs/engine/internal/rotation"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// A preview warns of the open connections that a removal would cut, and that the field drain would keep.

// warnOfRemovals covers the servers that a virtual server no longer has.
func (p Previewer) warnOfRemovals(s *service, departures []rotation.Departure) {
	for _, d := range departures {
		addr := d.Destination.Addr
		isRemoved := s.server(addr) == nil && !d.Deselected && !rotation.IsSorryPage(s.decl, addr)
		drains, isSet := p.Running.drains[serverKey{s.key(), addr}]
		if !isSet {
			drains = s.decl.Drain > 0
		}
		if isRemoved && !drains {
			p.warnOfCut(s.decl.Spec, *plan.DestinationAt(s.actual, addr))
		}
	}
}

// warnOfDeletion covers the servers of a virtual server that is no longer declared.
func (p Previewer) warnOfDeletion(e ipvs.Entry) {
	for _, d := range e.Destinations {
		if !p.Running.drains[serverKey{e.ServiceKey, d.Addr}] {
			p.warnOfCut(e.Service, d)
		}
	}
}

func (p Previewer) warnOfCut(spec ipvs.Service, d ipvs.DestinationEntry) {
	if p.Noted != nil && d.Active > 0 && model.Drains(spec) {
		p.Noted(fmt.Sprintf(`warning: %v: removing %v cuts its open connections (%d); to let them finish, first set drain, as in drain = "5m"`,
			spec.ServiceKey, d.Addr, d.Active))
	}
}
