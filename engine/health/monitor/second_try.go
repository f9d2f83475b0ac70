package monitor

import (
	"time"

	"luavs/checks/check"
	"luavs/internal/clock/schedule"
)

// maxSecondTryTimeout keeps the second try short. If all servers are silent at startup, clients reach the fallback
// (sorry) server only after it.
const maxSecondTryTimeout = time.Second

// scheduleSecondTry repeats a first run. If that run failed quickly, for example for lack of a route, the second try
// waits until its own timeout has passed since the first one began, to give the fault time to clear.
func (s *Set) scheduleSecondTry(m *Monitor, first check.Result, now time.Time) {
	m.triedTwice = true
	m.ensureFailures().firstTry = &first
	due := timesOf(first, now).startedAt().Add(m.timeout())
	s.Queue.Schedule(m, schedule.Latest(now, due))
}

// timeout returns the time limit of the next run.
func (m *Monitor) timeout() time.Duration {
	if usual, isEarly := m.owningSet().early[m]; isEarly {
		return min(m.check.Timeout, max(time.Until(usual), time.Millisecond))
	}
	isSecondTry := m.triedTwice && !m.hasResult
	if isSecondTry {
		return min(m.check.Timeout, maxSecondTryTimeout)
	}
	return m.check.Timeout
}
