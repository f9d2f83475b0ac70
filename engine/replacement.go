package engine

import (
	"net/netip"
	"slices"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/ipvs"
)

// awaitReplacement reports whether a decision has to wait: it would leave the service without a server
// that is up, or without its quorum, but new servers have not been checked yet. Until then the servers
// in rotation stay, unless they are down or marked.
func (l *loop) awaitReplacement(s *service, members []ipvs.Destination, quorum model.Quorum) bool {
	before := s.kept
	s.kept = nil
	losesQuorum := quorum == model.QuorumLost && s.quorum != model.QuorumLost
	isEnough := s.selectsUp(members) && !losesQuorum && s.decisionError == ""
	if isEnough || s.knowsServers() {
		return false
	}
	healthy := plan.Exclude(s.members, s.isDown)
	s.kept = plan.RemovedFrom(healthy, members)
	s.kept = slices.DeleteFunc(s.kept, func(d ipvs.Destination) bool { return s.serverOrRemoved(d.Addr) == nil && !s.isLeftOver(d) })
	if len(s.kept) == 0 {
		return false
	}
	if len(before) == 0 {
		l.log.Info("servers stay in rotation until a new one is up", "service", s.decl.Name, "servers", len(s.kept))
	}
	if s.isSettled() {
		l.setMembers(s, healthy)
	}
	s.invalidateView()
	return true
}

// knowsServers reports whether each server has been checked. After a replacement it also takes a decision
// for the new servers, none of which is on its way up.
func (s *service) knowsServers() bool {
	rising := slices.ContainsFunc(s.servers, (*server.Server).IsRising)
	replaced := len(s.removedEarly) > 0 || rising && slices.ContainsFunc(s.initialMembers, s.isLeftOver)
	if replaced {
		return s.hasResults() && !s.needsDecision && !rising
	}
	return s.hasResults()
}

// isLeftOver reports whether a destination was in rotation at the start, and is not among the servers.
func (s *service) isLeftOver(d ipvs.Destination) bool {
	return d.Weight > 0 && plan.Has(s.initialMembers, d.Addr) && s.server(d.Addr) == nil && !s.isSorryPage(d.Addr)
}

// selectsUp reports whether members have a server in rotation that is up.
func (s *service) selectsUp(members []ipvs.Destination) bool {
	return slices.ContainsFunc(members, func(d ipvs.Destination) bool {
		srv := s.server(d.Addr)
		return d.Weight > 0 && srv != nil && srv.Health() == health.StateUp
	})
}

// lastMembers returns the members without those that are down or removed; if that leaves none, because
// all were replaced, the servers that are up.
func (s *service) lastMembers() []ipvs.Destination {
	last := plan.Exclude(s.members, func(a netip.AddrPort) bool { return s.isDown(a) || s.isRemoved(a) })
	if len(last) == 0 && len(s.removedEarly) > 0 {
		return s.servers.Up()
	}
	return last
}

// isRemoved reports whether a server was removed from the service and is still in rotation.
func (s *service) isRemoved(addr netip.AddrPort) bool {
	return s.removedEarly[addr] != nil && s.server(addr) == nil
}

// isDown reports whether a server is known to be down, or was when it was removed.
func (s *service) isDown(addr netip.AddrPort) bool {
	srv := s.serverOrRemoved(addr)
	return srv != nil && srv.Health() == health.StateDown
}
