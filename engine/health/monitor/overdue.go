package monitor

import (
	"fmt"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// failOverdueReport fails a passive check that has received no report in time. The check then leaves the queue, so
// that it fails only once. The next report schedules it again.
func (s *Set) failOverdueReport(m *Monitor, now time.Time) {
	isSuspended := s.suspendDuringWindow(m, now)
	if isSuspended {
		return
	}
	if !m.check.Tracked && !m.testsDirector(s.localAddrs) {
		m.beginOutage(now, now, time.Time{})
		due := s.isolation.awaitReportUntil(m, now)
		if due.After(now) {
			s.Queue.Schedule(m, due)
			return
		}
	}
	reason := fmt.Sprintf("no report within %v", m.check.ReportTimeout())
	s.handleResult(m, check.Result{Outcome: check.Fail, Cause: check.Timeout, Reason: reason}, now)
	s.Queue.Remove(m)
}

// awaitReportUntil returns how long an overdue passive check is excused. No report can reach an isolated director, so
// the check does not fail during the hold, and gets its full time again when the network is back.
func (i *isolation) awaitReportUntil(m *Monitor, now time.Time) time.Time {
	timeout := m.check.ReportTimeout()
	if i.isHolding() {
		return schedule.Earliest(now.Add(timeout), i.since.Add(i.rule.Hold))
	}
	// Without this bound, brief isolations that are less than the timeout apart would keep a dead server for ever.
	latest := m.outage.since.Add(i.rule.Hold + timeout)
	return schedule.Earliest(i.restoredAt.Add(timeout), latest)
}

// revertExpiry makes a passive check wait again if it has failed before isolation was detected. A pass replaces the
// failure, because an ignored result would keep the server's combine function from being called until the next report.
func (m *Monitor) revertExpiry(now time.Time) {
	if m.health.State != model.StateDown {
		return
	}
	s := m.owningSet()
	m.storeResult(check.Result{Outcome: check.Pass, Reason: "report delayed by isolation"}, now, s.results)
	s.Queue.Schedule(m, now)
}
