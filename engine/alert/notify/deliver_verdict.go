package notify

import (
	"context"
	"errors"
	"time"
)

// Each message ends with one verdict, which says how to continue. After a failure, the delivery continues only if there is
// evidence that the receiver works, because one that is down or misconfigured must not get every message in every round.

// maxRejectionsInARow ends the splitting of messages for a receiver that seems to accept none. The next rejection counts
// as a failure of the receiver.
const maxRejectionsInARow = 32

// A verdict says what the result of one message means for the others.
type verdict uint8

const (
	accepted   verdict = iota // It has arrived, or the policy has skipped it.
	rejected                  // Its content is unacceptable, so a smaller message follows.
	passedOver                // It has failed, and the other messages follow.
	postponed                 // It has failed. The others wait for its retry, but news need not.
	failed                    // Any message would fail, so all wait for the backoff.
)

// sendOnce sends one message, and records the result. It returns the receiver's error together with the verdict.
func (d *delivery) sendOnce(ctx context.Context, changes []change) (verdict, error) {
	err := d.sendOrRequestRelay(ctx, changes)
	v := d.verdictOn(changes, err)
	d.recordAttempts(changes, v, err)
	switch v {
	case accepted:
		d.settle(changes, errors.Is(err, ErrSkipped))
	case rejected:
		d.rejectedInARow++
	default:
		d.fail(changes, v, err)
	}
	return v, err
}

func (d *delivery) verdictOn(changes []change, err error) verdict {
	switch {
	case err == nil, errors.Is(err, ErrSkipped):
		return accepted
	case isContentRejection(err) && d.rejectedInARow < maxRejectionsInARow:
		return rejected
	case d.isRefusal(err):
		return d.verdictOnRefusal(changes[0], err)
	}
	return failed
}

// sendsSingly reports whether each change has a message of its own, so that a failure can be due to that change.
func (d *delivery) sendsSingly() bool { return d.notifier.settings.BatchSize == 1 }

// isRefusal reports whether one change may have failed for good while the receiver takes all others, as when its ticket
// was closed by hand. A refusal is retried and reported like any failure, but must not block the other messages.
func (d *delivery) isRefusal(err error) bool { return d.sendsSingly() && mayBeRefusal(err) }

func (d *delivery) verdictOnRefusal(c change, err error) verdict {
	isRetry := !d.notifier.attempts[c.id()].refusedAt.IsZero()
	switch {
	case !d.delivered && !isClearRefusal(err):
		return failed
	case isRetry && d.delivered:
		return passedOver
	case isRetry && isUnsent(err):
		// A message that was never sent has not used up the receiver's attempt in this round.
		return passedOver
	case !isRetry && isClearRefusal(err) && c.Kind != kindNote:
		// A note gets a second attempt before a later one may overtake it.
		return passedOver
	}
	return postponed
}

// recordAttempts enters the result of a message in the table of [attempts].
func (d *delivery) recordAttempts(changes []change, v verdict, err error) {
	now := time.Now()
	record := func(a *attempt) {
		// A rate limit says nothing about these changes, so they keep their turn in a refresh.
		if d.report.isRefresh && !isRateLimit(err) {
			a.refresh = refreshAttempt{at: now, hasArrived: v == accepted}
		}
		switch {
		case v == accepted:
			a.rejections = 0
		case d.isRefusal(err):
			a.refusedAt = now
		case d.sendsSingly() && isTransient(err):
			a.overloadedAt = now
		}
	}
	for _, c := range changes {
		d.notifier.attempts.update(c.id(), record)
	}
}

// settle records that the changes of a message need no further attempt.
func (d *delivery) settle(changes []change, isSkipped bool) {
	for _, c := range changes {
		d.settled[c.id()], d.skipped[c.id()] = true, isSkipped
	}
	if !isSkipped {
		d.delivered = true
		d.rejectedInARow = 0
	}
}

// fail records that a message has failed for another reason than its content.
func (d *delivery) fail(changes []change, v verdict, err error) {
	if mayBeUnknownIncident(err) {
		d.skipPrecautions(changes)
	}
	// The receiver may have closed such an incident already, so it must hear of the problem again if that returns.
	isRefusedResolution := d.isRefusal(err) && changes[0].Kind == kindResolved
	if mayHaveArrived(err) || isRefusedResolution {
		d.unconfirmed = append(d.unconfirmed, d.unsettledAmong(changes)...)
	}
	d.failure = err
	d.admitsNews = v != failed
	d.stoppedEarly = v != passedOver
}
