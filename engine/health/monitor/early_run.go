package monitor

import (
	"time"

	"luavs/engine/model"
)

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
