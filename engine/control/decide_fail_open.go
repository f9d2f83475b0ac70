package control

import (
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/ipvs/plan"
)

// With fail_open, a server that is down but still responds can keep its clients; see
// [rotation.FailOpen]. When it leaves the rotation, it has a short time to finish its requests.

// decideWithoutFunction selects the servers that are up. It makes a view only if the service may have to fail open.
func (s *service) decideWithoutFunction() model.Decision {
	if !s.facts().FailOpen().MayApply() {
		return model.Decision{Members: s.roster.Listed().Up()}
	}
	return s.decideWith(s.newView(), selectUp)
}

// selectUp is the policy of a service that has no function.
func selectUp(v *model.ServiceView) (d model.Decision) {
	for _, srv := range v.Up() {
		d.Members = append(d.Members, srv.Destination)
	}
	plan.SortMembers(d.Members)
	return d
}

// decideWith returns the decision of a policy that is part of the engine and cannot fail, with fail_open applied.
func (s *service) decideWith(v *model.ServiceView, policy func(*model.ServiceView) model.Decision) model.Decision {
	d, _ := s.facts().FailOpen().Decide(v, func(v *model.ServiceView) (model.Decision, error) { return policy(v), nil })
	return d
}

// recordReplaced tells each failed server whether healthy ones get the clients instead of it.
func (s *service) recordReplaced(now time.Time) {
	hasHealthy := s.facts().HasHealthyMember()
	for _, srv := range s.roster.Listed() {
		// A force does not mend a fault of the server's own.
		if srv.IsUpByForce() {
			srv.SetReplaced(hasHealthy, now)
		} else if srv.Failed() {
			srv.SetReplaced(hasHealthy && !s.getsClients(srv), now)
		}
	}
}

// servesWhileDown reports whether a server that is down is in rotation, and still responds.
func (s *service) servesWhileDown(srv *server.Server) bool {
	return srv.Responds() && s.getsClients(srv)
}
