package engine

import (
	"net/netip"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
)

// A terminating pod can still serve, so service discovery lists it as a last resort: a server whose drain waits until
// another server has taken over. Only the engine can tell when that is, because a pod that Kubernetes calls ready may
// not have passed the director's own checks yet.

// A relief says how far the other servers of a service are from taking over from its last resorts.
type relief uint8

const (
	// reliefMissing means that no other server is up.
	reliefMissing relief = iota
	// reliefPending means that another server is up but not in rotation, and a decision or a first result is pending.
	reliefPending
	// reliefPresent means that another server is in rotation, or will be selected once the last resorts are out.
	reliefPresent
)

// findRelief determines whether the other servers of a service can take over from its last resorts.
func (s *service) findRelief() relief {
	lastResorts := map[netip.AddrPort]bool{}
	for _, src := range s.listed.Sources() {
		for _, m := range src.Members() {
			if m.LastResort {
				lastResorts[m.Addr] = true
			}
		}
	}
	hasUp := false
	mayChange := s.decl.Decider != nil && (s.deciding || s.pending.has(stepDecide))
	for _, srv := range s.servers {
		if lastResorts[srv.Addr()] || srv.IsMarked() {
			continue
		}
		isUp := srv.State() == health.StateUp && srv.Destination().Weight > 0
		member, _ := plan.Find(s.members, srv.Addr())
		if isUp && member.Weight > 0 {
			return reliefPresent
		}
		hasUp = hasUp || isUp
		mayChange = mayChange || !srv.Answered()
	}
	switch {
	case !hasUp:
		return reliefMissing
	case mayChange:
		return reliefPending
	}
	return reliefPresent
}

// needs reports whether a last resort has to serve. One that is drained already does not return to the rotation just
// for the moment that a pending decision takes.
func (r relief) needs(lastResort *server.Server) bool {
	if lastResort.Health() == health.StateDown {
		return false
	}
	isDrained := lastResort.MarkOf(model.OwnerSource).Kind != ""
	return r == reliefMissing || (r == reliefPending && !isDrained)
}
