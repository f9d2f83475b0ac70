package control

import (
	"fmt"
	"net/netip"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/rotation"
	"luavs/engine/rotation/drain"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A preview warns of the open connections that a removal would cut, and that the field drain would keep.

// warnOfRemovals covers the servers that a virtual server no longer has.
func (p Previewer) warnOfRemovals(s *service, departures []rotation.Departure) {
	for _, d := range departures {
		addr := d.Destination.Addr
		isRemoved := s.server(addr) == nil && d.GraceCause == drain.NoCause && !s.decl.IsSorryPage(addr)
		drains, isSet := p.Running.drains[serverKey{s.key(), addr}]
		if !isSet {
			drains = s.decl.Drain > 0 || s.facts().FinishesRequests(presumedServer(s.decl, addr))
		}
		if isRemoved && !drains {
			p.warnOfCut(s.decl.Spec, *plan.DestinationAt(s.actual, addr))
		}
	}
}

// presumedServer returns a removed server with the checks of its virtual server, because a preview cannot know its own.
// It returns nil if the address could not be one of its servers.
func presumedServer(decl *model.Service, addr netip.AddrPort) *server.Server {
	if decl.Join == nil {
		return nil
	}
	declared, err := decl.Join(model.DynamicServer{Addr: addr})
	if err != nil {
		return nil
	}
	return server.New(decl, server.Declaration{Server: &declared})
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
