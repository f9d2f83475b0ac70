package monitor

import (
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
)

// When client traffic suggests that a server has failed, the engine runs the server's checks on demand to find out.
// Those runs are in addition to the scheduled ones, and the monitor does not count their results.

// OnDemand returns the check if it may run on demand now, and nil otherwise.
func (m *Monitor) OnDemand(now time.Time) *model.Check {
	isSuitable := m.check.OnDemand && m.hasInterval()
	if !isSuitable || m.stopped || m.IsSuspended(now) {
		return nil
	}
	return m.check
}

// PrepareRun returns the arguments of [RunCheck] for a run on demand. The check is nil if it cannot run now.
func (m *Monitor) PrepareRun(now time.Time) (*model.Check, check.Target) {
	if m.OnDemand(now) == nil {
		return nil, check.Target{}
	}
	target, err := m.owningSet().targetWithPath(m)
	if err != nil {
		// The scheduled runs meet the same error, and report it.
		return nil, check.Target{}
	}
	if m.check.Evaluator == nil {
		return m.check, target
	}
	probeOnly := *m.check
	probeOnly.Evaluator = nil
	return &probeOnly, target
}

// OwnRun returns the result of the run that this director finished at the given time, even if the other directors of a
// cluster outvote it. It returns false if the last run ended at another time, or if only the others run the check.
func (m *Monitor) OwnRun(endedAt time.Time) (result check.Result, ok bool) {
	if m.isResting() || !m.lastRun.endedAt.Equal(endedAt) {
		return check.Result{}, false
	}
	return m.ownResult(), true
}
