package monitor

import (
	"time"

	"luavs/checks/check"
	"luavs/internal/clock/schedule"
)

const (
	// shortTryTimeout keeps the second try short. If all servers are silent at startup, clients reach the fallback
	// (sorry) server only after it.
	shortTryTimeout = time.Second
	// neighbourSearch is how long Linux asks for the hardware address of a host before it reports it as unreachable.
	neighbourSearch = 3 * time.Second
	// timeoutStep keeps a computed timeout readable in the reason of a failure.
	timeoutStep = 100 * time.Millisecond
)

// scheduleSecondTry repeats a first run. If that run failed quickly, for example for lack of a route, the second try
// waits until the short timeout has passed since the first one began, to give the fault time to clear.
func (s *Set) scheduleSecondTry(m *Monitor, first check.Result, now time.Time) {
	m.triedTwice = true
	m.ensureFailures().firstTry = &first
	due := timesOf(first, now).startedAt().Add(min(m.check.Timeout, shortTryTimeout))
	s.Queue.Schedule(m, schedule.Latest(now, due))
}

// timeout returns the time limit of the next run.
func (m *Monitor) timeout() time.Duration {
	if usual, isEarly := m.owningSet().early[m]; isEarly {
		return min(m.check.Timeout, max(time.Until(usual), time.Millisecond))
	}
	isSecondTry := m.triedTwice && !m.hasResult
	if isSecondTry {
		return m.secondTryTimeout()
	}
	return m.check.Timeout
}

// secondTryTimeout lets the second try use the time that the first has left. If an early run or another check had
// begun the search for the server, the first try has failed with that search, before a late network had its full time.
func (m *Monitor) secondTryTimeout() time.Duration {
	timeout := shortTryTimeout
	// A monitor that has inherited the history of another has lost its own first try.
	knowsFirstTry := m.failures != nil && m.failures.firstTry != nil
	if knowsFirstTry && m.failures.firstTry.Cause == check.Unreachable {
		used := max(m.failures.firstTry.Took, shortTryTimeout)
		unused := min(m.check.Timeout, neighbourSearch+shortTryTimeout) - used
		timeout = max(timeout, unused.Round(timeoutStep))
	}
	return min(m.check.Timeout, timeout)
}
