package notify

import (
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
