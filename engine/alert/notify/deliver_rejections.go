package notify

import (
	"cmp"
	"slices"
	"time"
)

const (
	// A change that the receiver rejects even on its own and shortened is tried maxAttempts times, at intervals of
	// rejectionDelay.
	maxAttempts    = 3
	rejectionDelay = 30 * time.Second

	// maxRejectionsInARow ends the splitting of messages for a receiver that seems to accept none. The next rejection
	// counts as a failure of the receiver.
	maxRejectionsInARow = 32
)

// A changeID identifies a change from one report to the next.
type changeID struct{ kind, key string }

func (a Alert) id() changeID { return changeID{kind: a.Kind, key: a.Key} }

// rejections counts the attempts for the changes whose content the receiver has rejected. The counts are not saved, so
// a reload, which may have corrected the notifier, sends the open problems again.
type rejections struct {
	attempts map[changeID]int

	// retryAt is the time of the next attempt. It is zero if no change waits for one.
	retryAt time.Time

	// probeAt is the earliest time of the next probe, or zero if there is none; see [rejections.isProbe].
	probeAt time.Time
}

func (r *rejections) isDue() bool { return !r.retryAt.IsZero() && !time.Now().Before(r.retryAt) }

func (r *rejections) isProbeDue() bool { return !r.probeAt.IsZero() && !time.Now().Before(r.probeAt) }

func (r *rejections) willRetry() bool { return !r.retryAt.IsZero() || !r.probeAt.IsZero() }

// keepOnly drops the counts of all changes except the given ones, which are about to be delivered. It also clears
// retryAt and probeAt, because that delivery is the retry.
func (r *rejections) keepOnly(changes []change) {
	kept := map[changeID]int{}
	for _, c := range changes {
		if attempts, wasRejected := r.attempts[c.id()]; wasRejected {
			kept[c.id()] = attempts
		}
	}
	*r = rejections{attempts: kept}
}

// isDropped reports whether a change is an open problem that the receiver has rejected maxAttempts times.
func (r *rejections) isDropped(c change) bool { return c.isOpen && r.attempts[c.id()] >= maxAttempts }

// isProbe reports whether a change is a critical problem that was dropped. A broken receiver can reject everything
// until it is repaired, so such a problem is sent again, as a probe, for as long as it is open.
func (r *rejections) isProbe(c change) bool { return c.Severity == critical && r.isDropped(c) }

// splitProbes separates the probes from the other changes. The least rejected probe comes first, so that one whose
// content really is unacceptable cannot block the others. A change with the same key as a probe stays behind it.
func (r *rejections) splitProbes(changes []change) (probes, others []change) {
	attemptsByKey := map[string]int{}
	for _, c := range changes {
		if r.isProbe(c) {
			attemptsByKey[c.Key] = r.attempts[c.id()]
		}
		if attemptsByKey[c.Key] > 0 {
			probes = append(probes, c)
		} else {
			others = append(others, c)
		}
	}
	slices.SortStableFunc(probes, func(a, b change) int { return cmp.Compare(attemptsByKey[a.Key], attemptsByKey[b.Key]) })
	return probes, others
}

// scheduleProbe sets probeAt if a probe is among the changes that a delivery has left over.
func (r *rejections) scheduleProbe(undelivered []change) {
	if slices.ContainsFunc(undelivered, r.isProbe) {
		r.probeAt = time.Now().Add(rejectionDelay)
	}
}
