package engine

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/ipvs"
)

const (
	// replacementLimit is how long servers stay in rotation at most while their replacements are checked.
	replacementLimit = 5 * time.Minute

	// replacementIntake is how long after the start of that wait further new servers prolong it.
	replacementIntake = 10 * time.Second
)

// awaitReplacement reports whether a decision has to wait: it would leave the service without a server
// that is up, without its quorum, or with backups of a tier above zero, but new servers have not been checked
// yet. Until then the servers in rotation stay, unless they are down or marked.
func (l *loop) awaitReplacement(s *service, d model.Decision, tier int) bool {
	w := &s.waits.replacement
	s.kept = nil
	losesQuorum := d.Quorum == model.QuorumLost && s.quorum != model.QuorumLost
	isEnough := s.selectsUp(d.Members) && !losesQuorum && tier == 0
	if isEnough || w.expired || !s.expectsServers(w) {
		return false
	}
	healthy := plan.Exclude(s.members, s.isDown)
	s.kept = plan.RemovedFrom(healthy, d.Members)
	s.kept = slices.DeleteFunc(s.kept, func(d ipvs.Destination) bool { return s.serverOrRemoved(d.Addr) == nil && !s.isLeftOver(d) })
	if len(s.kept) == 0 {
		return false
	}
	if !w.hasBegun() {
		l.log.Info("servers stay in rotation until a new one is up", "service", s.decl.Name, "servers", len(s.kept))
		l.beginWait(s, w, replacementLimit)
	}
	l.setMembers(s, healthy)
	return true
}

// expectsServers updates which servers a wait is for, and reports whether one of them has not been checked.
// After a replacement it also expects those that are on their way up, and a decision that has seen them.
func (s *service) expectsServers(w *serverWait) bool {
	replaced := len(s.removedEarly) > 0 || slices.ContainsFunc(s.initialMembers, s.isLeftOver)
	isPending := func(srv *server.Server) bool { return !srv.Answered() || replaced && srv.IsRising() }
	if !s.listed.Polled() {
		w.servers = nil
		return true
	}
	replacedAgain := slices.ContainsFunc(w.servers, func(srv *server.Server) bool { return srv.Removed() && isPending(srv) })
	if w.servers == nil || replacedAgain || time.Since(w.since) < replacementIntake {
		w.servers = s.servers
	}
	return slices.ContainsFunc(w.servers, isPending) || replaced && s.pending.has(stepDecide) && s.decisionError == ""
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

// isRemoved reports whether a server was removed from the service and is still in rotation.
func (s *service) isRemoved(addr netip.AddrPort) bool {
	return s.removedEarly[addr] != nil && s.server(addr) == nil
}

// isDown reports whether a server is known to be down, or was when it was removed.
func (s *service) isDown(addr netip.AddrPort) bool {
	srv := s.serverOrRemoved(addr)
	return srv != nil && srv.Health() == health.StateDown
}
