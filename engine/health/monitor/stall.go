package monitor

import (
	"time"

	"luavs/internal/clock/stall"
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
