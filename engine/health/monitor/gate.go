package monitor

import (
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
)

// IsSuspended reports whether a time window, such as a nightly backup, currently suspends the check.
func (m *Monitor) IsSuspended(now time.Time) bool { return m.check.Gate.ClosedBy(now) != nil }

// suspendDuringWindow replaces a run with a pass while a time window suspends the check, and reports whether it did.
//
// A check that is already down, or gives a server weight 0, keeps running until it has recovered. A window therefore
// neither returns a dead server to rotation nor keeps a repaired one out.
func (s *Set) suspendDuringWindow(m *Monitor, now time.Time) bool {
	window := m.check.Gate.ClosedBy(now)
	if window == nil {
		return false
	}
	isDownHereOrInCluster := m.health.State == model.StateDown || m.State() == model.StateDown
	if isDownHereOrInCluster || m.takesWeightAway(m.ownAdvice()) || m.takesWeightAway(m.Advice()) {
		return false
	}

	up := model.Health{State: model.StateUp}
	event := Checked{At: now, First: !m.hasResult, Counted: m.health != up}
	result := check.Result{
		Outcome: check.Pass,
		Reason:  "suspended by window " + window.Name,
		Memory:  m.ownResult().Memory,
	}
	m.storeResult(result, now, s.results)
	m.health = up
	m.outage = nil
	m.resultIgnored = false
	m.retries = 0
	m.vote(result)

	due := m.advanceSchedule(now)
	s.Queue.Schedule(m, due)
	s.notifyOwner(m, event)
	return true
}

// takesWeightAway reports whether an advice leaves nothing of the weight of one of the monitor's servers.
func (m *Monitor) takesWeightAway(advice check.Advice) bool {
	if advice.Kind == check.NoAdvice {
		return false
	}
	return slices.ContainsFunc(m.servers, func(srv Server) bool {
		sum := model.NewWeightSum(srv.Weight())
		sum.Add(advice)
		return sum.Weight() == 0
	})
}
