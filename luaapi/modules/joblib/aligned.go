package joblib

import "time"

// Aligned is a schedule that is due whenever the clock reaches a multiple of its interval. Unlike [schedule.Every],
// it does not restart at a reload, so the notifiers and alerts of a policy that is reloaded very often still run.
type Aligned time.Duration

// Next implements [schedule.Schedule].
func (s Aligned) Next(after time.Time) time.Time {
	interval := time.Duration(s)
	elapsed := after.Sub(after.Truncate(interval))
	// The result is computed with Add, because Truncate drops the reading of the monotonic clock.
	return after.Add(interval - elapsed)
}
