package server

import (
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
)

// A database check that requires the primary also fails on a server that is not broken. That server is either a
// standby, which is a healthy replica, or an orphan, which is a replica that responds but has lost its primary. This
// file tells those two apart from real failures, so that they are neither reported as failed nor repaired.

// noRoleReason is the value of Server.roleReason unless the server is down only as a standby, as an orphan or as full.
const noRoleReason model.DownReason = 0

// updateRoleReason works out whether the server is down only because it is a standby, an orphan or full.
func (srv *Server) updateRoleReason() {
	if srv.health != model.StateDown {
		srv.roleReason = noRoleReason
		return
	}

	found := srv.failureKinds()
	switch {
	case found.other:
		srv.roleReason = noRoleReason
	case found.orphan:
		srv.roleReason = model.NoPrimary
	case found.standby:
		srv.roleReason = model.OtherRole
	case found.busy:
		srv.roleReason = model.Full
	case srv.FailsInRegistry() && srv.FailsOnlyInRegistry():
		// Its own checks have found the required role, so the registry must have found a real failure.
		srv.roleReason = noRoleReason
	default:
		// No check is failing any more. The reason stays, so that a standby that has been promoted does not count as
		// failed while it collects the passes that it needs to come up.
	}
}

// failureKinds says which kinds of failures the checks of a server have found.
type failureKinds struct{ standby, orphan, busy, other bool }

// failureKinds classifies the last results of the checks that have the server down. If its Combiner has found a
// standby or an orphan, only that counts.
func (srv *Server) failureKinds() failureKinds {
	if c := srv.combined; c != nil && isRoleFailure(c.result) {
		return failureKinds{standby: c.result.Standby, orphan: c.result.Orphan}
	}
	if c := srv.combined; c != nil && c.result.Busy {
		return failureKinds{busy: true}
	}

	var found failureKinds
	for _, m := range srv.checks {
		if !srv.isDownBy(m) {
			continue
		}
		result := m.Result()
		switch {
		case result.Orphan:
			found.orphan = true
		case result.Standby:
			found.standby = true
		case result.Busy:
			found.busy = true
		case result.Outcome == check.Fail:
			found.other = true
		}
	}
	return found
}

// isRoleFailure reports whether a check has failed because the server is a standby or an orphan.
func isRoleFailure(r check.Result) bool { return r.Standby || r.Orphan }

// isDownBy reports whether the last result of a check helps to explain why the server is down. Normally the check must
// be down for that. If the registry lists the server as failing, one result that finds a standby or an orphan is
// enough, because the server would otherwise count as failed until the check had run often enough to go down.
func (srv *Server) isDownBy(m *monitor.Monitor) bool {
	if m.State() == model.StateDown {
		return true
	}
	return srv.FailsInRegistry() && isRoleFailure(m.Result())
}

// isDownAsStandby reports whether being a standby would keep the server down even if its other checks passed.
func (srv *Server) isDownAsStandby() bool {
	if srv.combined != nil {
		return srv.combined.result.Standby || srv.HasOtherRole()
	}
	state, _ := srv.evaluate(srv.stateByRole)
	return state == model.StateDown
}

// stateByRole returns down for a check that has found a standby, and up for any other.
func (srv *Server) stateByRole(m *monitor.Monitor) model.State {
	if m.Result().Standby && srv.isDownBy(m) {
		return model.StateDown
	}
	return model.StateUp
}

// updateWasStandby sets [Server.WasStandby] when the checks find a standby, and clears it when the server is up.
func (srv *Server) updateWasStandby() {
	if srv.health == model.StateUp && srv.WasStandby() {
		srv.history.wasStandby = false
	}
	if srv.health != model.StateDown || !srv.isDownAsStandby() {
		return
	}
	// A primary that has crashed must not look like a promoted standby when it returns with stale data.
	if !slices.ContainsFunc(srv.checks, (*monitor.Monitor).PresumesStandby) {
		srv.RememberStandby()
	}
}

// RememberStandby records that the server is a standby, which a policy may know although the checks do not. It has no
// effect unless the server is down.
func (srv *Server) RememberStandby() {
	if srv.health == model.StateDown && !srv.WasStandby() {
		srv.ensureHistory().wasStandby = true
		srv.DropView()
	}
}

// WasStandby reports whether the server has been found to be a standby since it was last up.
func (srv *Server) WasStandby() bool { return srv.history != nil && srv.history.wasStandby }

// updatePromotion records when a server that was a standby begins to pass its own checks, and forgets that when it
// fails them. The argument own is what they say.
func (srv *Server) updatePromotion(own rawHealth, now time.Time) {
	h := srv.history
	if h == nil {
		return
	}
	h.isSameRun = slices.ContainsFunc(srv.checks, (*monitor.Monitor).WasPromoted)
	if own.state == model.StateDown && !srv.isFull {
		h.promoted = time.Time{}
	}

	hasNewRole := h.wasStandby && own.state == model.StateUp && h.promoted.IsZero()
	// If the checks require a replica, the primary was the standby, and its new role is a demotion.
	if hasNewRole && srv.newView(nil).Role() != model.RoleReplica {
		h.promoted = now
	}
}

// WasPromoted reports whether the server has passed its own checks ever since it was a standby, and has not restarted;
// see [monitor.Monitor.WasPromoted]. A former primary that returns from a failure was not promoted.
func (srv *Server) WasPromoted() bool {
	isPassing := srv.hasWorked && !srv.isFull
	hasNewRole := srv.history != nil && !srv.history.promoted.IsZero()
	return isPassing && hasNewRole && srv.history.isSameRun
}

// CompetesForWrites reports whether the server's checks tell a primary from a standby in order to find the primary.
// Checks that declare no role show that only by their results. An orphan alone does not, because checks for reads
// find those too.
func (srv *Server) CompetesForWrites() bool {
	for _, c := range srv.decl.Checks {
		if c.Role != model.NoRole {
			return c.Role == model.RolePrimary
		}
	}
	hasNewRole := srv.history != nil && !srv.history.promoted.IsZero()
	return hasNewRole || srv.WasStandby() || srv.Result().Standby
}

// HasOtherRole reports whether the server is down only because it is a standby.
func (srv *Server) HasOtherRole() bool { return srv.roleReason == model.OtherRole }

// IsReplaced reports whether a former primary counts as a standby only because another server was promoted. It has not
// claimed to be one, and may be dead.
func (srv *Server) IsReplaced() bool {
	return srv.HasOtherRole() && !srv.WasStandby() && slices.ContainsFunc(srv.checks, (*monitor.Monitor).PresumesStandby)
}

// downReason returns the value of [model.ServerView.WhyDown].
func (srv *Server) downReason() model.DownReason {
	if srv.roleReason != noRoleReason && !srv.IsForced() {
		return srv.roleReason
	}
	if srv.Failed() {
		return model.CheckFailed
	}
	return model.NotYetUp
}

// A rule may accept several roles, each with its own checks, such as the primary or a replica that is not behind. A
// replica that is behind then also fails the check for the primary. But so does every healthy replica, so that failure
// explains nothing.

// failureBesidesRole returns the check that keeps a server down although its rule would accept its role, or nil.
func failureBesidesRole(srv *Server) *monitor.Monitor {
	if srv.decl.Rule == nil || srv.isDownAsStandby() {
		return nil
	}
	states := ruleInputs{
		actual: func(i int) model.State { return srv.checks[i].State() },
		byRole: func(i int) model.State { return srv.stateByRole(srv.checks[i]) },
	}
	i := states.firstFailure(srv.decl.Rule)
	if i == noCheck {
		return nil
	}
	return srv.checks[i]
}

// ruleInputs give the check at an index its actual state, and the one that it would have if only roles counted.
type ruleInputs struct {
	actual, byRole func(check int) model.State
}

// firstFailure returns the index of the first check that is down, or noCheck. It skips each part of the rule that is
// meant for another role, with all of its checks.
func (s ruleInputs) firstFailure(rule *model.CheckGroup) int {
	for _, part := range rule.Parts {
		isForOtherRole := isDown(part, s.byRole)
		if isForOtherRole || !isDown(part, s.actual) {
			continue
		}
		if part.Rule != nil {
			return s.firstFailure(part.Rule)
		}
		return part.Check
	}
	return noCheck
}

func isDown(part model.CheckGroupItem, stateOf func(check int) model.State) bool {
	if part.Rule == nil {
		return stateOf(part.Check) == model.StateDown
	}
	state, _ := part.Rule.Judge(stateOf)
	return state == model.StateDown
}
