package monitor

import (
	"fmt"
	"time"
)

const (
	// lateAfter is how late a run may start without a warning.
	lateAfter = time.Second

	// onTimeAfter is how long all runs must start on time before the schedule counts as met again.
	onTimeAfter = 30 * time.Second
)

// lateness says whether runs start on time.
type lateness struct {
	by   time.Duration // how late the last late run was; zero: runs start on time
	last time.Time     // when that was
}

// recordLateness records how late a run starts, and logs the first one that is too late.
func (s *Set) recordLateness(by time.Duration, now time.Time) {
	if by <= lateAfter || now.Sub(s.lastStall.Ended) <= lateAfter { // a stall is logged once, not by each policy
		return
	}
	if s.lateness.by == 0 {
		s.Log.Warn("checks start late; the schedule cannot be met", "late", by.Round(time.Millisecond),
			"running", s.limiter.running, "limit", s.limiter.limit, "waiting", s.limiter.waiting)
	}
	s.lateness = lateness{by: by, last: now}
}

// clearLateness logs once that runs start on time again.
func (s *Set) clearLateness(now time.Time) {
	if s.lateness.by > 0 && now.Sub(s.lateness.last) >= onTimeAfter {
		s.lateness = lateness{}
		s.Log.Info("checks start on time again")
	}
}

// latenessProblem says how late runs start; empty if they are on time.
func (s *Set) latenessProblem() string {
	if s.lateness.by == 0 {
		return ""
	}
	text := fmt.Sprintf("checks start %v late: %d running, %d waiting", s.lateness.by.Round(time.Millisecond), s.limiter.running, s.limiter.waiting)
	if s.limiter.lackedFiles {
		text += fmt.Sprintf("; LuaVS may open only %d files: raise LimitNOFILE in systemd, or ulimit -Hn", s.limiter.files.limit)
	}
	return text
}
