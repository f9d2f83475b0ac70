package schedule

import (
	"hash/fnv"
	"time"
)

// firstWindow is the longest time over which first runs are spread, so that a start neither
// checks everything at once nor anything late.
const firstWindow = 2 * time.Second

// A first run that is brought forward is due within earlyWindow after earlyDelay. The delay lets a test break a server
// that it has just declared.
const (
	earlyDelay  = 20 * time.Millisecond
	earlyWindow = 100 * time.Millisecond
)

// Checks with the same interval start together, in steps, because waking the process costs as much as several checks.
// A run is moved back to its step, so no check starts later for it. See [step].
const (
	usualStep = 50 * time.Millisecond

	// minSteps is the least number of steps in an interval. It keeps checks with a short interval evenly spread.
	minSteps = 20

	// maxSteps is the greatest number of steps in an interval of up to a minute. It keeps the batches of checks with a
	// long interval from becoming small.
	maxSteps = 250
)

// NextAfter returns the next time of a schedule after a run that was due at a time. No time of day comes
// twice, even if the clock was set back by less than the stall detector notices. A pause, which follows the
// monotonic clock, does not depend on the time of day.
func NextAfter(s Schedule, due, now time.Time) time.Time {
	next := s.Next(now)
	isPause := next != next.Round(0)
	if !isPause && due.Round(0).After(now.Round(0)) {
		next = s.Next(due.Round(0))
	}
	return Monotonic(next, now)
}

// Runs says when one check of one server runs. Each has its own phase within the interval,
// derived from its identity, so that thousands of servers with one interval are checked evenly
// over it. Cron lines are followed exactly.
type Runs struct {
	Schedule Schedule
	Phase    uint32
}

// Phase returns the phase of a check with an identity.
func Phase(identity ...string) uint32 {
	h := fnv.New32a()
	for _, part := range identity {
		h.Write([]byte(part))
		h.Write([]byte{0})
	}
	return h.Sum32()
}

// First returns when the first run is due: soon after now.
func (r Runs) First(now time.Time) time.Time {
	window := firstWindow
	if e, ok := r.Schedule.(Every); ok {
		window = min(window, time.Duration(e))
	}
	return Latest(now, onStep(now.Add(r.part(window)), window))
}

// Early is like First for the few checks that need not be spread widely.
func (r Runs) Early(now time.Time) time.Time { return now.Add(earlyDelay + r.part(earlyWindow)) }

// Second returns when the second run is due: at the phase of the check, which the first run does not
// wait for.
func (r Runs) Second(now time.Time) time.Time {
	e, ok := r.Schedule.(Every)
	if !ok {
		return NextAfter(r.Schedule, time.Time{}, now)
	}
	interval := time.Duration(e)
	return onStep(now.Add(interval/2+r.part(interval)/2), interval)
}

// Third returns when the third run is due after the second one, which was due at last. The second
// runs of checks that began together fill half of a long interval; from here on they fill all of it.
func (r Runs) Third(last, now time.Time) time.Time {
	if e, ok := r.Schedule.(Every); ok && time.Duration(e) > 2*firstWindow {
		unused := time.Duration(e)/2 - firstWindow
		last = onStep(last.Add(r.part(unused)-unused), time.Duration(e))
	}
	return r.Next(last, now)
}

// step returns the time between two batches of the checks with an interval. It depends on nothing else, so checks share
// their wake-ups whichever policy declares them.
func step(interval time.Duration) time.Duration {
	shortest := min(interval, time.Minute) / maxSteps
	longest := interval / minSteps
	return max(time.Nanosecond, shortest, min(usualStep, longest))
}

// onStep returns the last step that is not after t.
func onStep(t time.Time, interval time.Duration) time.Time {
	sinceStep := time.Duration(t.UnixNano()) % step(interval)
	return t.Add(-sinceStep)
}

// Next returns when the next run is due after one that was due at last. Missed runs are skipped.
func (r Runs) Next(last, now time.Time) time.Time {
	e, ok := r.Schedule.(Every)
	if !ok {
		return NextAfter(r.Schedule, last, now)
	}
	interval := time.Duration(e)
	if missed := now.Sub(last) / interval; missed > 0 {
		last = last.Add(missed * interval)
	}
	return last.Add(interval)
}

// part returns the part of d that the phase makes up.
func (r Runs) part(d time.Duration) time.Duration {
	return time.Duration(float64(d) * float64(r.Phase) / (1 << 32))
}

// Earliest returns the earlier of two times; the zero time is never.
func Earliest(a, b time.Time) time.Time {
	if b.IsZero() {
		return a
	}
	if a.IsZero() || b.Before(a) {
		return b
	}
	return a
}

// Latest returns the later of two times.
func Latest(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}
