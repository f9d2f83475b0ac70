package control

import (
	"net/netip"

	"luavs/engine/model"
	"luavs/engine/rotation"
	"luavs/ipvs"
)

// A supply counts what a service has in rotation, which decides whether a drain would leave enough servers. Counting
// takes a pass over the whole pool, so the result is cached, and a policy can drain thousands of servers with one pass.
type supply struct {
	// suspects is the result of [model.ServiceView.RecentSuspects].
	suspects []netip.AddrPort

	// dependable holds the dependable servers, as [model.ServiceView.Assess] defines them, and those to which the
	// service fails open.
	dependable map[netip.AddrPort]bool

	// weights has the weight of each member that is neither drained nor in maintenance.
	weights     map[netip.AddrPort]int
	totalWeight int
}

// currentSupply returns the supply of a service, and caches it until the service changes.
func (s *service) currentSupply() *supply {
	if s.cache.supply == nil {
		s.cache.supply = s.countSupply()
	}
	return s.cache.supply
}

func (s *service) countSupply() *supply {
	counted := &supply{dependable: map[netip.AddrPort]bool{}, weights: map[netip.AddrPort]int{}}
	view := s.newView()
	counted.suspects = view.RecentSuspects()
	for _, srv := range s.roster.Listed() {
		carriesClients := s.failingOpen && rotation.ServesWhileDown(srv, s.members) && !srv.IsTakenOut()
		if view.Assess(srv.Addr()).Dependable || carriesClients {
			counted.dependable[srv.Addr()] = true
		}
	}

	for _, member := range s.members {
		// A server that was just taken out is still a member until the cycle applies its admin state.
		isTakenOut := len(s.adminStatesInForce(member.Addr)) > 0
		if !isTakenOut {
			weight := weightTowards(s.floor(), view, member)
			counted.weights[member.Addr] = weight
			counted.totalWeight += weight
		}
	}
	return counted
}

// weightTowards returns the weight with which a member counts towards a floor.
func weightTowards(floor model.Floor, v *model.ServiceView, member ipvs.Destination) int {
	srv := v.Server(member.Addr)
	isRamping := srv != nil && srv.WithheldWeight > 0 && member.Weight > 0
	if floor.FullWeights && isRamping {
		return srv.Destination.Weight + srv.WithheldWeight
	}
	return member.Weight
}

// subtract removes a server that has been taken out of rotation. Subtracting it again changes nothing.
func (p *supply) subtract(addr netip.AddrPort) {
	p.totalWeight -= p.weights[addr]
	delete(p.weights, addr)
	delete(p.dependable, addr)
}
