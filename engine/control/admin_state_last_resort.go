package control

import (
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/engine/rotation"
	"luavs/ipvs/plan"
)

// A terminating pod can still serve, so service discovery lists it as a last resort: a server whose drain waits until
// another server has taken over. Only the engine can tell when that is, because a pod that Kubernetes calls ready may
// not have passed the director's own checks yet.

// A takeoverState says how far the other servers of a service are from taking over from its last resorts.
type takeoverState uint8

const (
	// takeoverImpossible means that no other server is up.
	takeoverImpossible takeoverState = iota
	// takeoverPending means that another server is up but not in rotation, and that this may be about to change: a call
	// of the policy function is due or running, or a server awaits its first check result.
	takeoverPending
	// takeoverReady means that another server is in rotation, or that one is up and nothing is pending. In the second
	// case the policy has left that server out, as it does with a backup while the last resorts serve. Waiting would
	// change nothing, so the last resorts are drained on the assumption that the policy then selects it.
	takeoverReady
)

// lastResorts returns the servers that the sources of a service list as last resorts, or nil if there are none.
func (s *service) lastResorts() (all reason.ByServer) {
	for _, src := range s.listed.Sources() {
		for _, m := range src.Members() {
			if !m.LastResort {
				continue
			}
			if all == nil {
				all = reason.ByServer{}
			}
			all[m.Addr] = reason.LastResort
		}
	}
	return all
}

// assessTakeover determines whether the other servers of a service can take over from its last resorts.
func (s *service) assessTakeover() takeoverState {
	lastResorts := s.lastResorts()
	hasUp := false
	mayChange := s.awaitsPolicy()
	for _, srv := range s.roster.Listed() {
		if lastResorts[srv.Addr()] != reason.None || srv.IsTakenOut() {
			continue
		}
		isUp := rotation.CanTakeClients(srv)
		if isUp && s.getsClients(srv) {
			return takeoverReady
		}
		hasUp = hasUp || isUp
		mayChange = mayChange || !srv.Answered()
	}
	switch {
	case !hasUp:
		return takeoverImpossible
	case mayChange:
		return takeoverPending
	}
	return takeoverReady
}

// getsClients reports whether the last decision has given a server a weight.
func (s *service) getsClients(srv *server.Server) bool {
	member, _ := plan.Find(s.members, srv.Addr())
	return member.Weight > 0
}

// awaitsPolicy reports whether a call of the policy function is due or running.
func (s *service) awaitsPolicy() bool {
	awaitsDecision := s.deciding || s.pending.has(stepDecide)
	return s.decl.Decider != nil && awaitsDecision
}

// mustKeepServing reports whether the drain of a last resort has to wait. A last resort that is drained already does
// not return to the rotation just for the moment that a pending takeover lasts.
func mustKeepServing(lastResort *server.Server, takeover takeoverState) bool {
	if lastResort.Health() == model.StateDown {
		return false
	}
	isDrained := lastResort.AdminStateOf(model.OwnerSource).Kind != ""
	awaitsTakeover := takeover == takeoverPending && !isDrained
	return takeover == takeoverImpossible || awaitsTakeover
}
