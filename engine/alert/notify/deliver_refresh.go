package notify

import (
	"slices"
	"time"
)

// A refreshProgress lets an interrupted refresh continue where it stopped. One that began again from the top would never
// get past a receiver's rate limit. It is empty between two refreshes.
type refreshProgress map[changeID]refreshAttempt

// A refreshAttempt is the last time that an unfinished refresh has tried to send a change.
type refreshAttempt struct {
	at         time.Time
	hasArrived bool
}

// record notes an attempt to send some changes.
func (p refreshProgress) record(changes []change, hasArrived bool) {
	for _, c := range changes {
		p[c.id()] = refreshAttempt{at: time.Now(), hasArrived: hasArrived}
	}
}

// only returns the progress of some changes, so that a refresh that never finishes does not collect past problems.
func (p refreshProgress) only(changes []change) refreshProgress {
	kept := refreshProgress{}
	for _, c := range changes {
		if attempt, exists := p[c.id()]; exists {
			kept[c.id()] = attempt
		}
	}
	return kept
}

// remaining returns the changes without the repeats that have arrived within the interval. Older ones are due again,
// because the receiver may let them expire.
func (p refreshProgress) remaining(changes []change, interval time.Duration) []change {
	return slices.DeleteFunc(slices.Clone(changes), func(c change) bool {
		last := p[c.id()]
		return c.isRepeat && c.relayed == nil && last.hasArrived && time.Since(last.at) < interval
	})
}

// inTurn sorts changes by their last attempt, beginning with those that had none. Each thus gets its turn, even if the
// receiver takes too few messages for the interval, or always fails at one of them.
func (p refreshProgress) inTurn(changes []change) []change {
	return slices.SortedStableFunc(slices.Values(changes), func(a, b change) int {
		return p[a.id()].at.Compare(p[b.id()].at)
	})
}
