package rotation

import (
	"slices"

	"luavs/engine/health/evidence"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// Doubts applies the one rule that comes before a decision: weak evidence (see [model.Doubt]) takes a server down only
// if another can take its clients. The rule sets the health that the policy sees, so it holds for every policy.
type Doubts struct {
	// tooFew is a number of usable servers that is known not to be enough. It is above zero if the policy has selected
	// none of so many, for example because they belong to an idle group or make no quorum.
	tooFew int
}

// byPromise lists the doubts, beginning with that whose servers are most likely to serve a new client.
var byPromise = []model.Doubt{model.DoubtAgent, model.DoubtStale, model.DoubtBusy}

// Resolve decides which of the doubted servers are needed, and returns those that the caller has to update.
func (d *Doubts) Resolve(s Service) (changed server.List) {
	if !slices.ContainsFunc(s.Servers, isDoubted) {
		d.tooFew = 0
		return nil
	}

	promoted := s.promotedServers()
	usable := 0
	var candidates server.List
	setNeeded := func(srv *server.Server, isNeeded bool) {
		if isNeeded {
			usable++
		}
		isChange := srv.SetNeeded(isNeeded)
		if isChange {
			changed = append(changed, srv)
		}
	}
	for _, srv := range s.Servers {
		if !isDoubted(srv) {
			if CanTakeClients(srv) {
				usable++
			}
			continue
		}
		ruling, _ := evidence.Need{
			HasSuccessor:    s.hasSuccessor(srv, promoted),
			CouldGetClients: isCandidate(srv),
			IsActivePrimary: s.isActivePrimary(srv),
		}.Judge()
		switch ruling {
		case evidence.Distrusted:
			srv.Distrust()
			changed = append(changed, srv)
		case evidence.SparedIfNeeded:
			candidates = append(candidates, srv)
		default:
			setNeeded(srv, ruling == evidence.Spared)
		}
	}

	for _, kind := range byPromise {
		needsMore := usable <= d.tooFew
		for _, srv := range candidates {
			if srv.Doubt() == kind {
				setNeeded(srv, needsMore)
			}
		}
	}
	return changed
}

// Reconsider reports whether a decision should be made again, because it selects no healthy server although doubted
// ones were withheld from it. The next call of [Doubts.Resolve] then offers them.
func (d *Doubts) Reconsider(s Service, selected []ipvs.Destination) bool {
	isWithheld := func(srv *server.Server) bool { return isCandidate(srv) && srv.Health() != model.StateUp }
	if s.hasServerUp(selected) || !slices.ContainsFunc(s.Servers, isWithheld) {
		return false
	}
	offered := 0
	for _, srv := range s.Servers {
		if CanTakeClients(srv) {
			offered++
		}
	}
	if offered <= d.tooFew {
		return false
	}
	d.tooFew = offered
	return true
}

func isDoubted(srv *server.Server) bool { return srv.Doubt() != "" }

// isCandidate reports whether nothing but a doubt keeps a server from getting clients.
func isCandidate(srv *server.Server) bool {
	return isDoubted(srv) && !srv.IsTakenOut() && srv.Weight() > 0
}

// CanTakeClients reports whether a server has a weight, and is up without the help of a force.
func CanTakeClients(srv *server.Server) bool {
	return srv.State() == model.StateUp && !srv.IsUpByForce() && srv.Destination().Weight > 0
}

func roleOf(srv *server.Server) model.Role { return srv.View(nil).Role() }

// promotedServers returns the former standbys that claim the primary role and can take over.
func (s Service) promotedServers() (promoted server.List) {
	for _, srv := range s.Servers {
		if srv.WasPromoted() && !srv.IsTakenOut() {
			promoted = append(promoted, srv)
		}
	}
	return promoted
}

// hasSuccessor reports whether a doubted primary should yield. It does not while a third server claims the role,
// because the policy could then choose that one, which may have stale data.
func (s Service) hasSuccessor(old *server.Server, promoted server.List) bool {
	succeeds := func(srv *server.Server) bool { return srv.WasPromoted() && srv.Succeeds(old, s.isActivePrimary(srv)) }
	isRival := func(srv *server.Server) bool {
		isIdlePrimary := CanTakeClients(srv) && roleOf(srv) == model.RolePrimary && !s.isActivePrimary(srv)
		return isIdlePrimary && srv != old && !succeeds(srv)
	}
	return slices.ContainsFunc(promoted, succeeds) && !slices.ContainsFunc(s.Servers, isRival)
}

func (s Service) isActivePrimary(srv *server.Server) bool {
	member, _ := plan.Find(s.Members, srv.Addr())
	return member.Weight > 0 && roleOf(srv) == model.RolePrimary
}

// excludes reports whether an exclusive decision forbids a server, which may be nil, to finish its connections. A
// replica cannot be a second writer, so a doubt does not cost it its connections.
func (s Service) excludes(srv *server.Server) bool {
	if srv != nil && isDoubted(srv) && roleOf(srv) == model.RoleReplica {
		return false
	}
	return s.Exclusive
}
