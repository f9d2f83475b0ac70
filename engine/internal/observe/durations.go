package observe

import (
	"slices"
	"time"
)

// recentDurations holds the latest few measurements of something that recurs. Its zero value is empty.
type recentDurations []time.Duration

// add appends a measurement, and drops the oldest ones so that at most keep remain.
func (r *recentDurations) add(d time.Duration, keep int) {
	all := append(*r, d)
	*r = slices.Delete(all, 0, max(0, len(all)-keep))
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
