package monitor

import (
	"time"

	"luavs/checks"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// maxSecondTryTimeout keeps the second try short. If all servers are silent at startup, clients reach the fallback
// (sorry) server only after it.
const maxSecondTryTimeout = time.Second

// needsSecondTry reports whether to discard the first result of a check, because it got no reply and would take the
// check down by itself. One lost packet, or one slow response on a busy machine, is too little evidence for that.
func (m *Monitor) needsSecondTry(result checks.Result) bool {
	isFirstRun := !m.hasResult && !m.triedTwice
	if !isFirstRun || evidenceOf(result) != noReply {
		return false
	}
	return m.health.State != model.StateDown && m.healthAfter(result).State == model.StateDown
}

// scheduleSecondTry repeats a first run. If that run failed quickly, for example for lack of a route, the second try
// waits until its own timeout has passed since the first one began, to give the fault time to clear.
func (s *Set) scheduleSecondTry(m *Monitor, first checks.Result, now time.Time) {
	m.triedTwice = true
	m.ensureFailures().firstTry = &first
	due := timesOf(first, now).startedAt().Add(m.timeout())
	s.Queue.Schedule(m, schedule.Latest(now, due))
}

// withReasonOfFirstTry lets a second try that has timed out like the first name the declared timeout, and not its own
// shorter one. It returns any other result as it is.
func (m *Monitor) withReasonOfFirstTry(result checks.Result) checks.Result {
	if m.hasResult || m.failures == nil || m.failures.firstTry == nil {
		return result
	}
	first := m.failures.firstTry
	bothTimedOut := first.Cause == checks.Timeout && result.Cause == checks.Timeout
	if bothTimedOut && first.Contact == result.Contact {
		result.Reason = first.Reason
	}
	return result
}

// timeout returns the time limit of the next run.
func (m *Monitor) timeout() time.Duration {
	isSecondTry := m.triedTwice && !m.hasResult
	if isSecondTry {
		return min(m.check.Timeout, maxSecondTryTimeout)
	}
	return m.check.Timeout
}
