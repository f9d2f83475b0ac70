package notify

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"
)

// With batch = 1, one message can fail for good while the receiver takes all others, as when its ticket was closed by
// hand. Such a refusal is retried and reported like any failure, but must not block the other messages.
//
// A receiver that is down or misconfigured can fail in the same way, and must not get every message in every round. A
// round therefore begins with the message that is most likely to arrive, and continues after a refusal only if there is
// evidence that the receiver works.

// refusals says when each undelivered change was last refused.
type refusals map[changeID]time.Time

// only returns the refusals of some changes, so that those of past problems are forgotten.
func (r refusals) only(changes []change) refusals {
	kept := refusals{}
	for _, c := range changes {
		if at, wasRefused := r[c.id()]; wasRefused {
			kept[c.id()] = at
		}
	}
	return kept
}

// inTurn sorts changes by their last refusal, beginning with those that had none. The changes of one alert keep their
// order, and so do notes.
func (r refusals) inTurn(changes []change) []change {
	byQueue := map[string]time.Time{}
	for id, at := range r {
		if at.After(byQueue[queueOf(id)]) {
			byQueue[queueOf(id)] = at
		}
	}
	refusedAt := func(c change) time.Time { return byQueue[queueOf(c.id())] }
	return slices.SortedStableFunc(slices.Values(changes), func(a, b change) int { return refusedAt(a).Compare(refusedAt(b)) })
}

// queueOf names the changes that take their turn together. All notes do, because a later one may supersede an earlier.
func queueOf(id changeID) string {
	if id.kind == kindNote {
		return kindNote
	}
	return id.key
}

// mayBeRefusal reports whether other messages may get through although one has failed with an error.
func mayBeRefusal(err error) bool {
	if response, ok := errors.AsType[*statusError](err); ok {
		isClientError := response.status/100 == 4
		return isClientError && response.retryAfter == 0 && !isRateLimit(err) && !isContentRejection(err)
	}
	_, isFunction := errors.AsType[FunctionError](err)
	return isFunction && !policyWasReplaced(err)
}

// isClearRefusal reports whether a refusal shows that the receiver is not down: it has responded that something does not
// exist, or the function body has failed before anything was sent.
func isClearRefusal(err error) bool {
	if response, ok := errors.AsType[*statusError](err); ok {
		return response.status == http.StatusNotFound || response.status == http.StatusGone
	}
	return isUnsent(err)
}

// sendSingly sends each change in a message of its own. They take turns until one has arrived, and the others then
// follow in the given order.
func (d *delivery) sendSingly(ctx context.Context, changes []change) {
	tried := map[changeID]bool{}
	for _, c := range d.notifier.refusals.inTurn(changes) {
		if d.delivered {
			break
		}
		tried[c.id()] = true
		d.sendOrSplit(ctx, []change{c})
	}
	for _, c := range changes {
		if !tried[c.id()] {
			d.sendOrSplit(ctx, []change{c})
		}
	}
}

// noteRefusal records that the message with one change was refused, and reports whether the delivery continues.
func (d *delivery) noteRefusal(c change, err error) (continues bool) {
	_, wasRefused := d.notifier.refusals[c.id()]
	d.notifier.refusals[c.id()] = time.Now()
	if c.Kind == kindResolved && !d.settled[c.id()] {
		// The receiver may have closed the incident already, so it must hear of the problem again if that returns.
		d.unconfirmed = append(d.unconfirmed, c)
	}

	isClear := isClearRefusal(err)
	d.admitsNews = isClear || d.delivered
	if wasRefused {
		// A message that was never sent has not used up the receiver's attempt in this round.
		return d.delivered || isUnsent(err)
	}
	// A note gets a second attempt before a later one may overtake it.
	return isClear && c.Kind != kindNote
}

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
