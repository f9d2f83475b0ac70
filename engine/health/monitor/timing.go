package monitor

import (
	"math/rand/v2"
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/clock/stall"
)

// A check runs at its interval or at its times of day. An extra run leaves that schedule as it is, and after a stall the
// overdue runs are spread out as at startup.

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

// isCron reports whether the check runs at times of day.
func (m *Monitor) isCron() bool { return !m.hasInterval() && !m.isPassive() }

// hasExtraRun reports whether a cron check is waiting for a run outside its schedule.
func (s *Set) hasExtraRun(m *Monitor) bool {
	return !m.hasResult || m.retries > 0 || s.Queue.When(m).Before(m.scheduledAt)
}

// cronDueAfterReload is [Set.dueAfterReload] for cron checks. It keeps a pending retry or a delayed run.
func (s *Set) cronDueAfterReload(m, old *Monitor, oldCheck *model.Check, now time.Time) time.Time {
	next := m.check.Schedule.Next(now)
	switch {
	case next.Equal(oldCheck.Schedule.Next(now)):
		return s.Queue.When(old)
	case s.hasExtraRun(old):
		return schedule.Earliest(next, s.Queue.When(old))
	}
	return next
}

// restartSchedule forgets the position in the regular schedule. A cron check gets its next time straight away, because
// [Monitor.countRetry] needs that to distinguish a scheduled run from an extra one.
func (m *Monitor) restartSchedule(now time.Time) {
	m.scheduledAt = time.Time{}
	if m.isCron() && m.hasResult {
		m.scheduledAt = m.schedule().Second(now)
	}
}

// nextCronRun returns when this director runs a cron check next, or the zero time if that is not known.
func (m *Monitor) nextCronRun() time.Time {
	if !m.isQueued() || !m.isCron() || m.isResting() {
		return time.Time{}
	}
	return m.owningSet().Queue.When(m)
}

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

// Stalled reschedules all checks after a stall or a change of the system clock. Checks that became due meanwhile are
// spread out as at startup, and cron checks follow the new time of day.
func (s *Set) Stalled(last stall.Stall, now time.Time) {
	s.lastStall = last
	for _, m := range s.all {
		s.rescheduleAfterStall(m, now)
	}
}

func (s *Set) rescheduleAfterStall(m *Monitor, now time.Time) {
	followsNewClock := s.lastStall.ClockShift != 0 && !m.hasInterval()

	// This depends on the position in the schedule, so it must be determined before the schedule restarts.
	hasExtraRun := s.hasExtraRun(m)
	if followsNewClock {
		m.restartSchedule(now)
	}
	if !m.isQueued() {
		return
	}
	if m.isPassive() {
		// No report could arrive during the stall, so the check gets its full time again.
		s.Queue.Schedule(m, now.Add(m.check.ReportTimeout()))
		return
	}

	if followsNewClock && !hasExtraRun {
		s.Queue.ClockSet(m, m.check.Schedule, now)
	}
	isOverdue := m.isQueued() && !s.Queue.When(m).After(now)
	if isOverdue {
		s.Queue.Schedule(m, m.schedule().First(now))
	}
}
