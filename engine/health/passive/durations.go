package passive

import (
	"slices"
	"time"
)

// maxRecentDurations is how many measurements are kept. With four, the median ignores one slow measurement, but follows
// two.
const maxRecentDurations = 4

// recentDurations holds how long the latest passes of a check took, oldest first.
type recentDurations []time.Duration

// add appends a measurement, and drops the oldest one if the list is full.
func (r *recentDurations) add(d time.Duration) {
	if len(*r) == maxRecentDurations {
		*r = slices.Delete(*r, 0, 1)
	}
	*r = append(*r, d)
}

// median returns the middle measurement, or the longer of the two in the middle. It is zero if there is none.
func (r recentDurations) median() time.Duration {
	if len(r) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(r))
	return sorted[len(sorted)/2]
}

// longest returns the longest measurement, or zero if there is none.
func (r recentDurations) longest() time.Duration {
	if len(r) == 0 {
		return 0
	}
	return slices.Max(r)
}
