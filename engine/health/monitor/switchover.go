package monitor

import (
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
