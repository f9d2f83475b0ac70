package monitor

import (
	"math/rand/v2"
	"time"

	"luavs/engine/health"
	"luavs/engine/schedule"
)

// next returns when the check is due again after a result. Fast and Slow count from the start of the
// last run, and do not shift the schedule.
func (m *Monitor) next(now time.Time) time.Time {
	if limit := m.check.ReportTimeout(); limit > 0 {
		return now.Add(limit)
	}
	switch {
	case m.scheduledAt.IsZero():
		m.scheduledAt, m.isSecond = m.inBatch(m.schedule().Second(now)), true
	case m.scheduledAt.After(now):
	case m.isSecond:
		m.scheduledAt, m.isSecond = m.inBatch(m.schedule().Third(m.scheduledAt, now)), false
	default:
		m.scheduledAt = m.schedule().Next(m.scheduledAt, now)
	}
	switch {
	case m.isDeciding() && m.check.Fast > 0:
		return schedule.Earliest(m.scheduledAt, schedule.Latest(m.started().Add(m.check.Fast), now))
	case m.isDeciding():
		return m.scheduledAt
	case m.health.State == health.StateDown && m.check.Slow > 0:
		return schedule.Latest(m.started().Add(m.check.Slow).Add(m.jitter()), now)
	case m.scheduledAt.IsZero():
		return m.scheduledAt
	}
	return m.scheduledAt.Add(m.jitter())
}

// A policy of medium size starts its checks in long steps. Fewer checks would hardly share a wake-up. More fill the
// usual steps well enough, and would only delay each other in long ones.
const (
	leastForLongSteps = 100
	mostForLongSteps  = 1000
)

// inBatch returns the time of a run whose phase the later runs keep.
func (m *Monitor) inBatch(due time.Time) time.Time {
	if n := len(m.generation.set.all); n < leastForLongSteps || n > mostForLongSteps {
		return due
	}
	return m.schedule().OnLongStep(due)
}

// jitter returns the random delay of the next run.
func (m *Monitor) jitter() time.Duration {
	if m.check.Jitter == 0 {
		return 0
	}
	return rand.N(m.check.Jitter)
}

// slowRecheck is the delay from which a failure that has not reached fall yet is worth reporting.
const slowRecheck = 2 * time.Minute

// IsFallingSlowly reports whether the check is up despite a failure, and does not run again soon.
func (m *Monitor) IsFallingSlowly() bool {
	hasFailed := m.IsFalling() && m.health.Streak > 0 && m.answered
	return hasFailed && m.due.Taken() && m.generation.set.Queue.When(m).Sub(m.at) > slowRecheck
}
