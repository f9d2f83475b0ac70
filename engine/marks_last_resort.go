package engine

import (
	"net/netip"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
)

// A terminating pod can still serve, so its source lists it as a last resort. Its drain waits until another server has
// taken over. Only the engine can tell when that is, because a pod that its registry calls ready may not be up yet.

// A relief says how far the other servers of a service are from taking over from its last resorts.
type relief uint8

const (
	reliefMissing relief = iota // none of them is up
	reliefDue                   // one is up, but none is in rotation yet, and a decision or a first result is pending
	reliefPresent               // one is in rotation, or the policy will select it once the last resorts are out
)

// findRelief looks at the servers that are not last resorts.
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
		if member, _ := plan.Find(s.members, srv.Addr()); isUp && member.Weight > 0 {
			return reliefPresent
		}
		hasUp = hasUp || isUp
		mayChange = mayChange || !srv.Answered()
	}
	switch {
	case !hasUp:
		return reliefMissing
	case mayChange:
		return reliefDue
	}
	return reliefPresent
}

// needs reports whether a last resort has to serve. One that is drained already does not return for the moment that a
// decision takes.
func (r relief) needs(lastResort *server.Server) bool {
	if lastResort.Health() == health.StateDown {
		return false
	}
	isDrained := lastResort.MarkOf(model.OwnerSource).Kind != ""
	return r == reliefMissing || r == reliefDue && !isDrained
}
