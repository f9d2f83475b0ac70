package schedule

import "time"

// This file adds up the time during which a condition holds.

// A Stopwatch is a value, so a copy can be read later and in another goroutine. The zero Stopwatch is stopped at zero.
type Stopwatch struct {
	// finished is the sum of the periods that have ended.
	finished time.Duration

	// startedAt is the beginning of the current period, or zero if the stopwatch is stopped.
	startedAt time.Time
}

// Set starts or stops the stopwatch. It has no effect if the stopwatch is already in that state.
func (s *Stopwatch) Set(runs bool, now time.Time) {
	if !runs {
		*s = Stopwatch{finished: s.Elapsed(now)}
	} else if s.startedAt.IsZero() {
		s.startedAt = now
	}
}

// Elapsed returns the total at now. The current period counts for nothing if it began later.
func (s Stopwatch) Elapsed(now time.Time) time.Duration {
	if s.startedAt.IsZero() {
		return s.finished
	}
	return s.finished + max(0, now.Sub(s.startedAt))
}
