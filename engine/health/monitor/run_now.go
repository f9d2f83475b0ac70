package monitor

import (
	"time"

	"luavs/internal/clock/schedule"
)

// MinFileInterval is the least time between two runs that [Monitor.RunNow] starts. It bounds the work for a check whose
// files keep changing.
const MinFileInterval = 100 * time.Millisecond

// RunNow runs the check ahead of its schedule. A run in progress may have missed the reason for the request, so another
// one follows it. A passive check cannot be run.
func (m *Monitor) RunNow() {
	now := time.Now()
	if m.voting != nil {
		m.voting.verdictRequest = &verdictRequest{since: now}
	}
	if m.stopped || m.isPassive() {
		return
	}
	if !m.isQueued() {
		m.rerunRequested = true
		return
	}
	// Somebody is waiting for this result, so a failure counts too.
	delete(m.owningSet().early, m)
	m.owningSet().scheduleExtraRun(m, now)
}

// RunNewCode is [Monitor.RunNow] after a reload, if the check runs Lua code at an interval.
func (m *Monitor) RunNewCode() {
	_, hasInterval := m.check.Schedule.(schedule.Every)
	m.awaitsNewCode = m.check.RunsLua && hasInterval && !m.isPassive()
	if m.awaitsNewCode {
		m.RunNow()
	}
}

// IsStopped reports whether the check has ended, so that its servers may be gone.
func (m *Monitor) IsStopped() bool { return m.stopped }

// AwaitsNewCode reports whether the run of [Monitor.RunNewCode] has yet to end.
func (m *Monitor) AwaitsNewCode() bool { return m.awaitsNewCode }

// rerunIfRequested schedules the run that was requested while the previous one was in progress.
func (s *Set) rerunIfRequested(m *Monitor, now time.Time) {
	if m.rerunRequested {
		m.rerunRequested = false
		s.scheduleExtraRun(m, now)
	}
}

func (s *Set) scheduleExtraRun(m *Monitor, now time.Time) {
	// Before the first result, lastRun is from the saved state, and lies in the future if the clock was set back.
	due := now
	if m.hasResult {
		due = schedule.Latest(m.lastRun.startedAt().Add(MinFileInterval), now)
	}
	s.Queue.Schedule(m, due)
}
