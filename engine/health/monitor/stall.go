package monitor

import (
	"time"

	"luavs/checks"
	"luavs/internal/clock/stall"
)

// A stall is a time in which the process did not run, for example because its virtual machine was paused. Checks that
// were in progress then time out through no fault of their servers.
const (
	// stallGrace is how long after a stall failures still do not count, because the network may take longer to come
	// back than the process.
	stallGrace = time.Second

	// maxIgnoredFailures is how many consecutive failures of a check are ignored. Without a limit, no server could go
	// down on a machine that stalls repeatedly.
	maxIgnoredFailures = 5
)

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

// ignoreAfterStall reports whether to ignore a result, and increments ignoredFailures if so. A failure is ignored if
// its run began before the last stall ended, or soon afterwards.
func (s *Set) ignoreAfterStall(m *Monitor, result checks.Result, now time.Time) bool {
	startedAt := timesOf(result, now).startedAt()
	overlapsStall := s.lastStall.Number > 0 && startedAt.Before(s.lastStall.Ended.Add(stallGrace))
	isUnreliable := result.Outcome == checks.Fail && overlapsStall
	if !isUnreliable || m.ignoredFailures == maxIgnoredFailures {
		m.ignoredFailures = 0
		return false
	}
	m.ignoredFailures++
	return true
}
