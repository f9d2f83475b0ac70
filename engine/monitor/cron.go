package monitor

import (
	"cmp"
	"time"

	"luavs/checks"
	"luavs/engine/feed"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/schedule"
)

// A cron check also runs outside its schedule, for example at startup and when its server is resumed. The next
// scheduled run may be days away, so such an extra run is retried, with a growing delay, until the check is up.
const (
	firstRetryDelay = time.Second

	// maxRetryDelay applies unless the check has a Slow interval for the time in which it is down.
	maxRetryDelay = time.Minute

	// maxCountedRetries keeps the counter from overflowing. The retries continue beyond it.
	maxCountedRetries = 20
)

// isCron reports whether the check runs at times of day.
func (m *Monitor) isCron() bool { return !m.hasInterval() && !m.isPassive() }

// countRetry starts, continues or ends the retries after a result. Call it before the schedule advances, because it
// recognises a scheduled run by scheduledAt.
func (m *Monitor) countRetry(outcome checks.Outcome, isFirst bool, now time.Time) {
	isHealthy := isPassing(outcome) && m.health.State == health.StateUp
	if isHealthy || !m.isCron() {
		m.retries = 0
		return
	}

	// Only the failure of an extra run starts retries. A check that stays down and has a Slow interval needs none,
	// because that interval already repeats it.
	wasScheduled := !m.scheduledAt.IsZero() && !m.scheduledAt.After(now)
	staysDown := !isFirst && m.health.State == health.StateDown && !m.health.Deciding()
	followsSlowInterval := staysDown && m.check.Slow > 0
	wasExtraRun := !wasScheduled && !followsSlowInterval
	if wasExtraRun || m.retries > 0 {
		m.retries = min(m.retries+1, maxCountedRetries)
	}
}

// retryBefore returns the time of the next retry if there is one before due. Otherwise it returns due.
func (m *Monitor) retryBefore(due, now time.Time) time.Time {
	followsFastInterval := m.health.Deciding() && m.check.Fast > 0
	if m.retries == 0 || followsFastInterval {
		return due
	}
	return schedule.Earliest(due, now.Add(m.retryDelay()))
}

func (m *Monitor) retryDelay() time.Duration {
	if isPassing(m.last.Outcome) {
		// The server has recovered, and only needs enough further passes to come up.
		return firstRetryDelay
	}
	backoff := feed.Backoff{First: firstRetryDelay, Max: cmp.Or(m.check.Slow, maxRetryDelay)}
	return backoff.Delay(int(m.retries))
}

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
