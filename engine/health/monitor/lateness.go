package monitor

import (
	"fmt"
	"time"
)

const (
	// maxStartDelay is how late a run may start without a warning.
	maxStartDelay = time.Second

	// recoveryTime is how long all runs must start on time before the warning ends.
	recoveryTime = 30 * time.Second
)

// lateness describes the last run that started too late. It is zero while runs start on time.
type lateness struct {
	delay     time.Duration
	startedAt time.Time
}

func (l lateness) isLate() bool { return l.delay > 0 }

// recordLateness records the delay with which a run starts. Only the first late run of a series is logged.
func (s *Set) recordLateness(delay time.Duration, now time.Time) {
	if delay <= maxStartDelay {
		return
	}
	// A stall of the process has been logged already, and every policy would otherwise add a warning of its own.
	isCausedByStall := now.Sub(s.lastStall.Ended) <= maxStartDelay
	if isCausedByStall {
		return
	}

	if !s.lateness.isLate() {
		s.Log.Warn("checks start late; the schedule cannot be met", "late", delay.Round(time.Millisecond),
			"running", s.limiter.running, "limit", s.limiter.limit, "waiting", s.limiter.waiting)
	}
	s.lateness = lateness{delay: delay, startedAt: now}
}

// clearLateness ends the warning once runs have started on time for long enough.
func (s *Set) clearLateness(now time.Time) {
	if s.lateness.isLate() && now.Sub(s.lateness.startedAt) >= recoveryTime {
		s.lateness = lateness{}
		s.Log.Info("checks start on time again")
	}
}

// latenessProblem describes for the status how late runs start. It returns "" if they are on time.
func (s *Set) latenessProblem() string {
	if !s.lateness.isLate() {
		return ""
	}
	problem := fmt.Sprintf("checks start %v late: %d running, %d waiting",
		s.lateness.delay.Round(time.Millisecond), s.limiter.running, s.limiter.waiting)
	if s.limiter.lackedFiles {
		problem += fmt.Sprintf("; LuaVS may open only %d files: raise LimitNOFILE in systemd, or ulimit -Hn",
			s.limiter.files.limit)
	}
	if s.limiter.waitedForBacklog {
		problem += fmt.Sprintf("; %d MiB of responses wait for the functions of their checks: "+
			"request smaller pages, or check less often", fullBacklog>>20)
	}
	return problem
}
