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

// A cron check also runs outside its schedule, for example at startup and when its server is resumed. The
// next scheduled run may be days away, so such a run is retried until the check passes and is up.
const (
	firstRetry   = time.Second
	longestRetry = time.Minute // unless the check has its own interval for servers that are down
	maxRetries   = 20          // counted, so that the counter cannot overflow
)

// isCron reports whether the check runs at times of day.
func (m *Monitor) isCron() bool {
	_, isEvery := m.check.Schedule.(model.Every)
	return !isEvery && m.check.ReportTimeout() == 0
}

// countRetry starts, continues or ends the retries after a result, before the schedule advances.
func (m *Monitor) countRetry(outcome checks.Outcome, first bool, now time.Time) {
	passed := outcome == checks.Pass || outcome == checks.Degraded
	scheduled := !m.scheduledAt.IsZero() && !m.scheduledAt.After(now)
	pacedBySlow := m.check.Slow > 0 && m.health.State == health.StateDown && !m.health.Deciding() && !first
	switch {
	case !m.isCron() || passed && m.health.State == health.StateUp:
		m.retries = 0
	case m.retries > 0 || !scheduled && !pacedBySlow:
		m.retries = min(m.retries+1, maxRetries)
	}
}

// orRetry returns the time of the next retry if there is one before due, or else due.
func (m *Monitor) orRetry(due, now time.Time) time.Time {
	if m.retries == 0 || m.health.Deciding() && m.check.Fast > 0 {
		return due
	}
	backoff := feed.Backoff{First: firstRetry, Max: cmp.Or(m.check.Slow, longestRetry)}
	delay := backoff.Delay(int(m.retries))
	if outcome := m.last.Outcome; outcome == checks.Pass || outcome == checks.Degraded {
		delay = firstRetry // it only has to reach rise
	}
	return schedule.Earliest(due, now.Add(delay))
}

// hasExtraRun reports whether a cron check is waiting for a run outside its schedule.
func (s *Set) hasExtraRun(m *Monitor) bool {
	return !m.answered || m.retries > 0 || s.Queue.When(m).Before(m.scheduledAt)
}

// nextCronAfterReload is nextAfterReload for cron checks. It keeps a pending retry or delayed run.
func (s *Set) nextCronAfterReload(m, old *Monitor, before *model.Check, now time.Time) time.Time {
	next := m.check.Schedule.Next(now)
	switch {
	case m.health.State == health.StateDown && m.check.Slow != before.Slow:
		return m.schedule().First(now)
	case next.Equal(before.Schedule.Next(now)):
		return s.Queue.When(old)
	case s.hasExtraRun(old):
		return schedule.Earliest(next, s.Queue.When(old))
	}
	return next
}

// restartSchedule forgets the position in the schedule. A cron check always needs its next time, to
// recognise a scheduled run.
func (m *Monitor) restartSchedule(now time.Time) {
	m.scheduledAt = time.Time{}
	if m.isCron() && m.answered {
		m.scheduledAt = m.schedule().Second(now)
	}
}

// nextCronRun returns when a cron check runs next on this director; zero if that is not known.
func (m *Monitor) nextCronRun() time.Time {
	if !m.due.Taken() || !m.isCron() || m.voting != nil && m.voting.resting {
		return time.Time{}
	}
	return m.generation.set.Queue.When(m)
}
