package monitor

import (
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// By default, the first result alone decides whether a new server gets clients. Its run may therefore come early, and gets
// a second try if there is no reply.

// maxEarlyRuns is how many new checks may be ahead of their time. More would undo the spreading of first runs.
const maxEarlyRuns = 100

// earlyRuns holds the checks whose first run is brought forward, so that a few new servers get clients at once. The
// values are the usual times of those runs. An early run ends by the usual time, a failure is
// discarded (see package evidence), and all later runs keep their times.
type earlyRuns map[*Monitor]time.Time

// bringForward lets a new check run early, if its server is waiting for the result. The user's code and programs are
// left alone, because an early run may be cut short.
func (s *Set) bringForward(m *Monitor, now time.Time) {
	onlyAsks := m.check.BuiltIn && m.check.OnDemand && m.check.Evaluator == nil
	isAwaited := m.hasInterval() && !m.isPassive() && m.health.State != model.StateUp
	usual, early := s.Queue.When(m), m.schedule().Early(now)
	if onlyAsks && isAwaited && early.Before(usual) && len(s.early) < maxEarlyRuns {
		s.early[m] = usual
		s.Queue.Schedule(m, early)
	}
}

// begin is for a run that starts, which may no longer be early.
func (e earlyRuns) begin(m *Monitor, now time.Time) {
	if !now.Before(e[m]) {
		delete(e, m)
	}
}

// end is for a run whose result counts. It gives the second run the time that follows from the usual first one.
func (e earlyRuns) end(m *Monitor, took time.Duration) {
	if usual, isEarly := e[m]; isEarly {
		m.scheduledAt = m.schedule().Second(usual.Add(took))
		m.isBeforeThirdRun = true
	}
	delete(e, m)
}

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
