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

const (
	// minEarlyDelay is the default interval, so a roll or a repair changes nothing for checks that are as fast as that.
	minEarlyDelay = 2 * time.Second

	// relapseDivisor makes the delay after a repair a fraction of the time that the server has lasted.
	relapseDivisor = 10

	// spareAwaitedRuns is how many runs beyond those for rise must fit before the deadline of a roll.
	spareAwaitedRuns = 2
)

// interventions is what a monitor knows of the repairs and rolls of its server. Both wait for results, and so can make
// a slow check run ahead of its schedule. The zero value asks for no such run.
type interventions struct {
	// awaitedUntil is the deadline of [Monitor.AwaitHealth].
	awaitedUntil time.Time

	// downAt is when the last run ended that had begun with the check down.
	downAt time.Time

	// repairedAt is when the last repair ended, and watchedFor is how long the check then looks out for a relapse.
	repairedAt time.Time
	watchedFor time.Duration

	// mayRiseEarly is true if that repair has had a failed check run ahead of its schedule, which can bring it up.
	mayRiseEarly bool
}

// AwaitHealth has the check retried while it finds a fault, so that it can be up by the deadline of a roll.
func (m *Monitor) AwaitHealth(deadline, now time.Time) {
	if !now.Before(deadline) {
		return
	}
	m.ensureFailures().interventions.awaitedUntil = deadline
	if m.hasResult && m.isQueued() {
		m.scheduleRetry(now)
	}
}

// Repaired records the end of a repair that counts towards the limit of its remedy for some time. Earlier runs justify
// no further action. A cron check that is down runs now, and so begins to retry.
func (m *Monitor) Repaired(now time.Time, countsFor time.Duration) {
	m.ensureFailures().interventions.noteRepair(m, now, countsFor)
	if m.isCron() && m.State() == model.StateDown {
		m.RunNow()
	} else if m.hasResult && m.isQueued() {
		m.scheduleRetry(now)
	}
}

func (i *interventions) noteRepair(m *Monitor, now time.Time, countsFor time.Duration) {
	i.repairedAt = now
	i.mayRiseEarly = m.isCron()

	// A check that has not been down has nothing to do with the repair. It keeps its schedule, because extra runs would
	// use up its fall while the server is still warming up.
	i.watchedFor = 0
	wasDown := m.State() == model.StateDown || now.Sub(i.downAt) < countsFor
	if wasDown {
		i.watchedFor = countsFor
	}
}

// returnToSchedule ends the runs that a repair adds to a cron check, once a scheduled run has found it up. They would
// otherwise continue at times that the cron line leaves out on purpose.
func (i *interventions) returnToSchedule() {
	i.watchedFor = 0
	i.downAt = time.Time{}
}

// awaitedDelay shrinks as the deadline of a roll nears. A schedule that is fast enough thus stays as it is, with its
// tolerance for a restart and its time to warm up.
func (i *interventions) awaitedDelay(m *Monitor, now time.Time) time.Duration {
	if !now.Before(i.awaitedUntil) || m.isWell() {
		return 0
	}
	runs := time.Duration(m.check.Limits.Rise + spareAwaitedRuns)
	delay := i.awaitedUntil.Sub(m.At()) / runs
	return min(max(delay, minEarlyDelay), maxRetryDelay)
}

// relapseDelay repeats a check that is up while a repair counts. After an early run has readmitted a server, its next
// crash would otherwise cost clients until the scheduled run. Any other slow check could take so long to go down that
// the repair no longer counts, and the remedy would never give up.
func (i *interventions) relapseDelay(m *Monitor, now time.Time) time.Duration {
	sinceRepair := now.Sub(i.repairedAt)
	switch {
	case m.health.State != model.StateUp, sinceRepair >= i.watchedFor:
		return 0
	case i.mayRiseEarly:
		return min(max(sinceRepair/relapseDivisor, minEarlyDelay), maxRetryDelay)
	case m.IsFalling():
		return maxRetryDelay
	}
	return 0
}

// isWell reports whether the last result has confirmed that the check is up, or has found a healthy standby.
func (m *Monitor) isWell() bool {
	result := m.ownResult()
	isUp := evidence.IsPassing(result.Outcome) && m.health.State == model.StateUp
	isStandby := evidence.SeverityOf(result) == evidence.SeverityStandby && !m.isContradicted()
	return isUp || isStandby
}
