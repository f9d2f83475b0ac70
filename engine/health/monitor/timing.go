package monitor

import (
	"math/rand/v2"
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

func (m *Monitor) schedule() schedule.Runs {
	return schedule.Runs{Schedule: m.check.Schedule, Phase: m.phase}
}

// hasInterval reports whether the check runs at a fixed interval, as opposed to times of day.
func (m *Monitor) hasInterval() bool {
	_, ok := m.check.Schedule.(schedule.Every)
	return ok
}

// advanceSchedule returns when the check is due again after a result. The zero time means never. A passive check does
// not run, so it is due when its wait for the next report times out.
//
// A check may have a Fast interval, which applies while recent results contradict its state, and a Slow one, which
// applies while it is down. Both count from the start of the last run, and neither shifts the regular schedule.
func (m *Monitor) advanceSchedule(now time.Time) time.Time {
	if m.isPassive() {
		return now.Add(m.check.ReportTimeout())
	}
	m.advanceRegularSchedule(now)

	if m.isContradicted() {
		if m.check.Fast <= 0 {
			return m.scheduledAt
		}
		fast := schedule.Latest(m.lastRun.startedAt().Add(m.check.Fast), now)
		if m.hasInterval() {
			return fast
		}
		return schedule.Earliest(m.scheduledAt, fast)
	}
	if m.health.State == model.StateDown && m.check.Slow > 0 {
		slow := m.lastRun.startedAt().Add(m.check.Slow + m.jitter())
		return schedule.Latest(slow, now)
	}
	if m.scheduledAt.IsZero() {
		return time.Time{}
	}
	return m.scheduledAt.Add(m.jitter())
}

// advanceRegularSchedule moves scheduledAt to the first regular run after now.
//
// The first runs of all checks are close together, so that the first results come quickly. The second and the third run
// have their own rules, which spread the checks over half of the interval and then over all of it. From then on, the
// runs are one interval apart.
func (m *Monitor) advanceRegularSchedule(now time.Time) {
	switch {
	case m.scheduledAt.IsZero():
		m.scheduledAt = m.schedule().Second(now)
		m.isBeforeThirdRun = true
	case m.scheduledAt.After(now):
		// The run was an extra one, and the regular run is still to come.
	case m.isBeforeThirdRun:
		m.scheduledAt = m.schedule().Third(m.scheduledAt, now)
		m.isBeforeThirdRun = false
	default:
		m.scheduledAt = m.schedule().Next(m.scheduledAt, now)
	}
}

// jitter returns a random delay for the next run.
func (m *Monitor) jitter() time.Duration {
	if m.check.Jitter == 0 {
		return 0
	}
	return rand.N(m.check.Jitter)
}

// A check stays up until it has failed several times. If its next run is more than longRecheckDelay away, a dead server
// would get clients for a long time, so even the first failure is reported as a problem.
const longRecheckDelay = 2 * time.Minute

// IsFallingSlowly reports whether the check is still up after a failure, and will not run again soon.
func (m *Monitor) IsFallingSlowly() bool {
	// IsFalling is also true for a check that was started as only just up, and has not failed. Streak counts actual
	// failures.
	hasFailed := m.hasResult && m.IsFalling() && m.health.Streak > 0
	if !hasFailed || !m.isQueued() {
		return false
	}
	due := m.owningSet().Queue.When(m)
	return due.Sub(m.lastRun.endedAt) > longRecheckDelay
}
