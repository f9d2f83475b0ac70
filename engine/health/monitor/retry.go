package monitor

import (
	"cmp"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/evidence"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/feed"
)

// A retry repeats a check ahead of its schedule, because something is waiting for its state. It never shifts the regular
// schedule. [Monitor.scheduleRetry] lists the reasons.
const (
	firstRetryDelay = time.Second

	// maxRetryDelay applies unless the check has a Slow interval for the time in which it is down.
	maxRetryDelay = time.Minute

	// maxCountedRetries keeps the counter from overflowing. The retries continue beyond it.
	maxCountedRetries = 20
)

// scheduleRetry brings the next run forward to the earliest retry, if there is one. The check must have a result,
// and must not be running.
func (m *Monitor) scheduleRetry(now time.Time) {
	if m.isPassive() || m.isResting() {
		return
	}
	m.retryAfter(m.cronRetryDelay(), now)
	if m.failures != nil {
		m.retryAfter(m.failures.interventions.awaitedDelay(m, now), now)
		m.retryAfter(m.failures.interventions.relapseDelay(m, now), now)
	}
}

// retryAfter has the check run at the latest when a delay has passed since its last run. A delay of 0 asks for no retry.
func (m *Monitor) retryAfter(delay time.Duration, now time.Time) {
	if delay > 0 {
		queue := m.owningSet().Queue
		retry := schedule.Latest(now, m.At().Add(delay))
		queue.Schedule(m, schedule.Earliest(queue.When(m), retry))
	}
}

// countRetry starts, continues or ends the retries of a cron check after a result. Call it before the schedule
// advances, because it recognises a scheduled run by scheduledAt.
func (m *Monitor) countRetry(outcome check.Outcome, isFirst bool, now time.Time) {
	if !m.isCron() {
		m.retries = 0
		return
	}
	wasScheduled := !m.scheduledAt.IsZero() && !m.scheduledAt.After(now)
	isHealthy := evidence.IsPassing(outcome) && m.health.State == model.StateUp
	if isHealthy {
		m.retries = 0
		if wasScheduled && m.failures != nil {
			m.failures.interventions.returnToSchedule()
		}
		return
	}

	// Only the failure of an extra run starts retries. A check that stays down and has a Slow interval needs none,
	// because that interval already repeats it.
	staysDown := !isFirst && m.health.State == model.StateDown && !m.health.Deciding()
	followsSlowInterval := staysDown && m.check.Slow > 0
	wasExtraRun := !wasScheduled && !followsSlowInterval
	if wasExtraRun || m.retries > 0 {
		m.retries = min(m.retries+1, maxCountedRetries)
	}
}

// cronRetryDelay repeats an extra run of a cron check, such as that after a start, a resume or a repair, until the check
// is up. Its next scheduled run may be days away.
func (m *Monitor) cronRetryDelay() time.Duration {
	followsFastInterval := m.health.Deciding() && m.check.Fast > 0
	if m.retries == 0 || followsFastInterval {
		return 0
	}
	if evidence.IsPassing(m.last.Outcome) {
		// The server has recovered, and only needs enough further passes to come up.
		return firstRetryDelay
	}
	backoff := feed.Backoff{First: firstRetryDelay, Max: cmp.Or(m.check.Slow, maxRetryDelay)}
	return backoff.Delay(int(m.retries))
}
