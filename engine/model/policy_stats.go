package model

import (
	"math"
	"slices"
	"time"
)

// PolicyStats count what a policy has done since it was first loaded. A reload does not reset them.
type PolicyStats struct {
	Loads    uint64  `json:"loads"`           // how often it was loaded
	Checks   uint64  `json:"checks"`          // runs of checks
	Changes  uint64  `json:"kernel_changes"`  // changes that the kernel accepted
	Refusals uint64  `json:"kernel_refusals"` // changes that the kernel rejected
	LateP50  float64 `json:"late_p50_ms"`     // how late checks started in the last one or two minutes
	LateP99  float64 `json:"late_p99_ms"`

	Durations CheckDurations `json:"check_durations"`
}

// DurationBounds are the upper bounds of the buckets of [CheckDurations], in seconds.
var DurationBounds = [...]float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10}

// CheckDurations is a histogram of how long runs of checks took.
type CheckDurations struct {
	Counts  [len(DurationBounds) + 1]uint64 `json:"counts"`  // the last bucket has no bound
	Seconds float64                         `json:"seconds"` // of all runs
}

// Add counts a run.
func (d *CheckDurations) Add(took time.Duration) {
	bucket, _ := slices.BinarySearch(DurationBounds[:], took.Seconds())
	d.Counts[bucket]++
	d.Seconds += took.Seconds()
}

// PolicyCounters is the figures of a loop while it counts them.
type PolicyCounters struct {
	PolicyStats
	late lateWindow
}

// CountRun counts a run of a check, and by how much it starts late.
func (c *PolicyCounters) CountRun(by time.Duration, now time.Time) {
	c.Checks++
	c.late.add(by, now)
}

// Export returns the present figures.
func (c *PolicyCounters) Export(now time.Time) PolicyStats {
	f := c.PolicyStats
	c.late.rotate(now)
	f.LateP50, f.LateP99 = c.late.quantile(0.5), c.late.quantile(0.99)
	return f
}

const (
	// lateSpan is how long each half of a window is.
	lateSpan = time.Minute

	// lateSteps is how many buckets there are for each doubling of the time. The first bucket is for a
	// microsecond or less, the last for more than half a minute.
	lateSteps   = 4
	lateBuckets = 25*lateSteps + 1
)

// A lateWindow is a histogram of how late runs started in the last one or two minutes. It has two
// halves, and drops the older one when the other is full.
type lateWindow struct {
	current, previous [lateBuckets]uint32
	began             time.Time // the half that is being filled
}

func (w *lateWindow) add(by time.Duration, now time.Time) {
	w.rotate(now)
	w.current[lateBucket(by)]++
}

// rotate begins a new half when the present one is full.
func (w *lateWindow) rotate(now time.Time) {
	age := now.Sub(w.began)
	if age < lateSpan {
		return
	}
	w.previous = w.current
	if age >= 2*lateSpan {
		w.previous = [lateBuckets]uint32{}
	}
	w.current, w.began = [lateBuckets]uint32{}, now
}

func lateBucket(by time.Duration) int {
	if by <= time.Microsecond {
		return 0
	}
	doublings := math.Log2(float64(by) / float64(time.Microsecond))
	return min(int(math.Ceil(doublings*lateSteps)), lateBuckets-1)
}

// quantile returns by how much the fraction q of the runs was late at most, in milliseconds; zero if
// there were no runs. It may be too high by a fifth.
func (w *lateWindow) quantile(q float64) float64 {
	total := uint32(0)
	for i := range w.current {
		total += w.current[i] + w.previous[i]
	}
	if total == 0 {
		return 0
	}
	left := uint32(math.Ceil(q * float64(total)))
	for i := range w.current {
		n := w.current[i] + w.previous[i]
		if n >= left {
			return math.Exp2(float64(i)/lateSteps) / 1000
		}
		left -= n
	}
	return math.Exp2((lateBuckets-1)/lateSteps) / 1000
}
