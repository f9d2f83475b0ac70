package monitor

import (
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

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
