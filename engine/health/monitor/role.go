package monitor

import (
	"cmp"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/evidence"
	"luavs/engine/model"
)

// A server's answer about its role is a fact, so a switchover need not wait for rise and fall. When one server names a
// new role, the others are asked immediately. Once exactly one primary is known, it comes up and its predecessor goes
// down in the same step, so that no decision sees both or neither. A predecessor that has only failed a check may still
// be the primary, so it yields only if [Monitor.WasPromoted]. In any other situation results count as usual.

// answerRoleRequest is called when a result arrives, and reports whether the monitor was asked for its role. A run that
// began before the request may have missed the switchover, so the request then stays open for the run that follows.
func (m *Monitor) answerRoleRequest() (wasAsked bool) {
	wasAsked = m.isAskedForRole
	m.isAskedForRole = wasAsked && m.rerunRequested
	return wasAsked
}

// followSwitchover is called after each result of a monitor, with the result before that, which may be nil.
func (s *Set) followSwitchover(m *Monitor, before *check.Result, wasAsked bool, now time.Time) {
	hasNewRole := before != nil && isRoleChange(*before, *m.last)
	isInvolved := wasAsked || hasNewRole || m.risesWithNewRole() || m.isDemoted()
	if !isInvolved || m.check.Role == model.RoleReplica {
		return
	}

	rivals := s.rivalsOf(m)
	if primary := solePrimary(rivals); primary != nil {
		s.completeSwitchover(primary, rivals, now)
		return
	}
	if !hasNewRole || wasAsked {
		return
	}
	for _, rival := range rivals {
		if rival != m {
			rival.isAskedForRole = true
			rival.RunNow()
		}
	}
}

func isRoleChange(before, after check.Result) bool {
	if before.Standby {
		return evidence.IsPassing(after.Outcome)
	}
	return evidence.IsPassing(before.Outcome) && after.Standby
}

// risesWithNewRole reports whether the check has begun to pass with a change of role, but is not up yet.
func (m *Monitor) risesWithNewRole() bool {
	earlier := m.earlierFailure()
	return m.IsRising() && earlier != nil && isRoleChange(*earlier, m.ownResult())
}

// isDemoted reports whether the check has found a standby, but is not down yet.
func (m *Monitor) isDemoted() bool { return m.IsFalling() && m.ownResult().Standby }

// mayBePrimary reports whether the last result leaves it possible that the server accepts writes.
func (m *Monitor) mayBePrimary() bool {
	result := m.ownResult()
	if result.Standby {
		return false
	}
	return result.Outcome != check.Fail || result.Busy || m.resultIgnored
}

// rivalsOf returns the monitors that look for the same primary as m in any of its services, including m.
func (s *Set) rivalsOf(m *Monitor) (rivals []*Monitor) {
	sharesService := func(other Server) bool {
		return slices.ContainsFunc(m.servers, func(own Server) bool { return own.Service() == other.Service() })
	}
	for _, other := range s.all {
		// Each server may have its own settings, such as a password.
		bothNeedPrimary := m.check.Role == model.RolePrimary && other.check.Role == model.RolePrimary
		asksTheSame := bothNeedPrimary || other.check.ID == m.check.ID
		if asksTheSame && slices.ContainsFunc(other.servers, sharesService) {
			rivals = append(rivals, other)
		}
	}
	return rivals
}

// completeSwitchover lets the last results decide, which show exactly one primary.
func (s *Set) completeSwitchover(primary *Monitor, rivals []*Monitor, now time.Time) {
	hasNewRole := primary.risesWithNewRole()
	isPromotion := hasNewRole && primary.WasPromoted()
	if hasNewRole && primary.check.RisesOnPromotion {
		s.settle(primary, model.StateUp, now)
	}
	if primary.health.State != model.StateUp {
		return
	}

	for _, m := range rivals {
		if m == primary || !m.IsFalling() || !m.check.FallsOnDemotion {
			continue
		}
		// Only a promotion explains a failure. Otherwise one lost packet would move the clients in a split brain.
		if isPromotion || m.isDemoted() {
			s.excuseAsStandby(m)
			s.settle(m, model.StateDown, now)
		}
	}
}

// solePrimary returns the monitor that has found a primary, or nil if there is none or there may be several.
func solePrimary(rivals []*Monitor) *Monitor {
	var found *Monitor
	for _, m := range rivals {
		if !m.mayBePrimary() {
			continue
		}
		if found != nil || !evidence.IsPassing(m.ownResult().Outcome) {
			return nil
		}
		found = m
	}
	return found
}

// excuseAsStandby keeps a former primary from counting as failed any sooner than it would without the switchover. It
// may only be restarting as a replica, which calls for no alert.
func (s *Set) excuseAsStandby(m *Monitor) {
	excused := *m.last
	if excused.Standby && !excused.Orphan {
		return
	}
	if !excused.Standby {
		// If it returns as a primary, its own earlier promotion must not count again.
		m.setStandbyRun(model.StandbyRun{})
	}
	excused.Standby = true
	excused.Orphan = false
	m.last = s.results.intern(excused)
	m.worsening = m.health.Progress
}

// settle gives a monitor the state that its last result supports.
func (s *Set) settle(m *Monitor, state model.State, now time.Time) {
	m.health = model.Health{State: state}
	m.applyAdvice(m.ownResult())
	m.vote(m.ownResult())
	s.notifyOwner(m, Checked{At: now, Counted: true})
}

// A standby that restarts without its configuration claims to be the primary, and may be empty. The order of results
// cannot tell that from a promotion, so a monitor remembers in which run of the server it has found the standby.

// WasPromoted reports whether the check passes on a server that has not restarted since it was a standby. If the server
// does not identify its run, any failed check counts as a restart.
//
// Clients leave a server that may still be the primary only for one of which this is true.
func (m *Monitor) WasPromoted() bool {
	latest := m.ownResult()
	if !evidence.IsPassing(latest.Outcome) {
		// The other directors of a cluster may be the first to see the new role.
		latest = m.Result()
	}
	if !evidence.IsPassing(latest.Outcome) || m.check.Role == model.RoleReplica {
		return false
	}
	run := standbyRunAfter(m.standbyRun(), latest)
	return run.Seen && !run.MayHaveEnded
}

// trackStandbyRun takes note of a result of this director, before any excuse is applied, or of a cluster's verdict.
func (m *Monitor) trackStandbyRun(result check.Result) {
	m.setStandbyRun(standbyRunAfter(m.standbyRun(), result))
}

func standbyRunAfter(run model.StandbyRun, result check.Result) model.StandbyRun {
	canCompare := run.ID != check.NoRunID && result.RunID != check.NoRunID
	switch {
	case claimsStandby(result):
		return model.StandbyRun{Seen: true, ID: cmp.Or(result.RunID, run.ID)}
	case !run.Seen, canCompare && result.RunID != run.ID:
		return model.StandbyRun{}
	case canCompare:
		run.MayHaveEnded = false
	case result.Outcome == check.Fail:
		run.MayHaveEnded = true
	}
	return run
}

// claimsStandby reports whether the server itself has said that it is a standby. In a cluster's verdict, the field
// Standby may be only the excuse of a failure.
func claimsStandby(result check.Result) bool {
	hasNamedRole := result.RunID != check.NoRunID || result.Cause == check.Verdict
	return result.Standby && !result.Busy && hasNamedRole
}

func (m *Monitor) standbyRun() model.StandbyRun {
	if m.failures == nil {
		return model.StandbyRun{}
	}
	return m.failures.standbyRun
}

// setStandbyRun allocates nothing for a check that has never found a standby.
func (m *Monitor) setStandbyRun(run model.StandbyRun) {
	if run != m.standbyRun() {
		m.ensureFailures().standbyRun = run
	}
}

// isContradicted reports whether recent results contradict the state of the check or its excuse, but not yet often
// enough to change it.
func (m *Monitor) isContradicted() bool { return m.health.Deciding() || m.worsening > 0 }

// PresumesStandby reports whether the last result only has the excuse of a standby, which the server has not claimed
// to be. Votes and saved results lack the count of excused failures, but a role is always reported as a verdict.
func (m *Monitor) PresumesStandby() bool {
	result := m.Result()
	if !m.check.FallsOnDemotion || evidence.SeverityOf(result) != evidence.SeverityStandby {
		return false
	}
	return m.worsening > 0 || result.Cause != check.Verdict
}
