package notify

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"
)

// deliver is the stage that sends the changes of a report, the most urgent first. During a backoff it sends none.
func (n *Notifier) deliver(ctx context.Context, r *report) *delivery {
	n.recoveries = n.recoveries.after(r)
	d := n.newDelivery(r)
	changes := d.unsettled()
	n.rejections.keepOnly(changes)
	n.refusals = n.refusals.only(changes)
	n.overloads = n.overloads.only(changes)

	batchSize := cmp.Or(n.settings.BatchSize, max(1, len(changes)))
	// Probes will probably be rejected again, so they go last, and in messages of their own.
	probes, others := n.rejections.splitProbes(changes)
	if n.settings.BatchSize == 1 {
		d.sendSingly(ctx, others)
	} else {
		for batch := range slices.Chunk(others, batchSize) {
			d.sendOrSplit(ctx, sortedChanges(batch))
		}
	}
	d.isProbing = true
	for batch := range slices.Chunk(probes, batchSize) {
		d.sendOrSplit(ctx, batch)
	}
	d.failure = cmp.Or(d.failure, d.refusal)
	n.rejections.scheduleProbe(d.unsettled())
	r.markUnconfirmed(d.unconfirmed)
	return d
}

// A delivery sends the changes of one [report]. It withholds each change that does not arrive, which means that the
// change is not recorded as reported and the next report has it again. If the receiver rejects the content of a
// message, the delivery splits the message immediately, so that only the offending change is left over.
type delivery struct {
	notifier *Notifier
	report   *report

	// changes has those of the report, the most urgent first. settled has the ones that need no further attempt.
	changes []change
	settled map[changeID]bool

	// skipped has the settled changes that the policy has kept from the receiver; see [ErrSkipped].
	skipped map[changeID]bool

	// delivered is true once any message has arrived.
	delivered bool

	// stoppedEarly is true if the remaining changes are withheld, because the receiver has failed, a backoff is
	// running, or a new urgent problem must go first.
	stoppedEarly bool

	// failure is an error that would hit any message, such as a timeout. It stops the delivery.
	failure error

	// refusal is the error of the last message that has failed without stopping the delivery; see [refusals]. It becomes
	// the failure once all messages were tried.
	refusal error

	// admitsNews is true if the failure concerns only some messages, so that new ones need not wait for its backoff.
	admitsNews bool

	// unconfirmed has the changes of the messages that have failed, if they may have arrived nevertheless.
	unconfirmed []change

	// rejection is the receiver's answer to the last change that it rejected even on its own.
	rejection error

	// withheldCritical is true if a critical problem was withheld, which shortens the backoff.
	withheldCritical bool

	// withheldKeys has the alert keys of the withheld changes. Later changes with those keys are withheld too.
	withheldKeys map[string]bool

	// rejectedInARow counts the messages that the receiver has rejected since it last accepted one.
	rejectedInARow int

	// isProbing is true once only probes are left to send; see [rejections.isProbe].
	isProbing bool
}

// newDelivery returns a delivery that has sent nothing yet.
func (n *Notifier) newDelivery(r *report) *delivery {
	d := &delivery{notifier: n, report: r, stoppedEarly: n.retries.isWaiting(), withheldKeys: map[string]bool{}}
	n.refreshed = n.refreshed.only(r.changes)
	d.changes = d.inSendingOrder(n.refreshed.remaining(r.changes, n.settings.RefreshInterval))
	d.settled = map[changeID]bool{}
	d.skipped = map[changeID]bool{}
	for _, c := range d.changes {
		d.settled[c.id()] = c.Kind == kindResolved && !n.settings.SendsResolved
	}
	return d
}

// inSendingOrder puts what the receiver lacks before what it has, or has rejected too often. Only a refresh sends those.
func (d *delivery) inSendingOrder(changes []change) []change {
	n := d.notifier
	var news, repeats []change
	inTurn := n.overloads.inTurn(sortedChanges(changes))
	for _, c := range criticalFirst(inTurn) {
		isRejectedWarning := n.rejections.isDropped(c) && !n.rejections.isProbe(c)
		if c.isRepeat || isRejectedWarning {
			repeats = append(repeats, c)
		} else {
			news = append(news, c)
		}
	}
	return append(news, n.refreshed.inTurn(repeats)...)
}

// criticalFirst keeps a page from waiting for other messages, and its end from waiting for those about warnings.
func criticalFirst(changes []change) []change {
	var pages, ends, rest []change
	for _, c := range changes {
		switch {
		case c.isCriticalProblem():
			pages = append(pages, c)
		case c.Severity == critical:
			ends = append(ends, c)
		default:
			rest = append(rest, c)
		}
	}
	return slices.Concat(pages, ends, rest)
}

func (d *delivery) settledChanges() []change {
	return slices.DeleteFunc(slices.Clone(d.changes), func(c change) bool { return !d.settled[c.id()] })
}

func (d *delivery) unsettled() []change { return d.unsettledAmong(d.changes) }

func (d *delivery) unsettledAmong(changes []change) []change {
	return slices.DeleteFunc(slices.Clone(changes), func(c change) bool { return d.settled[c.id()] })
}

// sendOrRequestRelay sends a message. If the receiver does not respond soon, it asks the peers to relay all remaining
// changes, so that they need not wait for the timeout.
func (d *delivery) sendOrRequestRelay(ctx context.Context, changes []change) error {
	n := d.notifier
	if n.peers == nil {
		return d.sendWatched(ctx, changes)
	}
	requested := make(chan struct{})
	timer := time.AfterFunc(minResponseWait, func() {
		n.peers.requestRelay(d.unsettled(), 0)
		close(requested)
	})
	err := d.sendWatched(ctx, changes)
	hasFired := !timer.Stop()
	if hasFired {
		<-requested
	}
	if err == nil {
		n.peers.requestRelay(nil, 0)
	}
	return err
}

// sendOrSplit sends changes in one message. If the receiver rejects the content, it tries each half separately.
func (d *delivery) sendOrSplit(ctx context.Context, changes []change) {
	changes = d.withholdBlocked(changes)
	if len(changes) == 0 {
		return
	}

	err := d.sendOnce(ctx, changes)
	if err == nil {
		return
	}
	if !d.isRejection(err) {
		d.withhold(d.unsettledAmong(changes)...)
		return
	}
	if len(changes) == 1 {
		d.sendShortened(ctx, changes[0], err)
		return
	}
	half := len(changes) / 2
	d.sendOrSplit(ctx, changes[:half])
	d.sendOrSplit(ctx, changes[half:])
}

// isRejection reports whether an error of [delivery.sendOnce] calls for a smaller message.
func (d *delivery) isRejection(err error) bool { return d.failure == nil && isContentRejection(err) }

// withholdBlocked withholds the changes that must not be sent now, and returns the others. Between two messages it
// stops the delivery if the start or end of a critical problem is urgent, so that the next report can put that first.
func (d *delivery) withholdBlocked(changes []change) (admitted []change) {
	hasSent := d.delivered || d.rejectedInARow > 0 || d.refusal != nil
	if hasSent && !d.stoppedEarly {
		hasRecovery := d.notifier.pollRecoveries()
		yieldsToRecovery := hasRecovery && !slices.ContainsFunc(changes, change.isCriticalNews)
		d.stoppedEarly = yieldsToRecovery || d.notifier.isPreempted(d.report)
		if d.stoppedEarly {
			// The remaining changes need another report, even if nothing is urgent any more at the next run.
			d.notifier.gathering.start()
		}
	}
	for _, c := range changes {
		// The resolution of a problem must not arrive before its start, which has the same key.
		followsWithheld := d.withheldKeys[c.Key]
		isBlocked := d.staysDropped(c) || followsWithheld
		if d.stoppedEarly || isBlocked {
			d.withhold(c)
		} else {
			admitted = append(admitted, c)
		}
	}
	return admitted
}

// staysDropped reports whether this delivery leaves out a change because the receiver has rejected it too often.
func (d *delivery) staysDropped(c change) bool {
	rejections := &d.notifier.rejections
	switch {
	case d.report.isRefresh:
		// A refresh sends every open problem again.
		return false
	case rejections.isProbe(c):
		// Probes end at the first rejection. Many would exceed maxRejectionsInARow, and the backoff would delay others.
		return d.rejection != nil
	}
	return rejections.isDropped(c)
}

// sendOnce sends one message. An error stops the delivery, unless it concerns only this message.
func (d *delivery) sendOnce(ctx context.Context, changes []change) error {
	n := d.notifier
	err := d.sendOrRequestRelay(ctx, changes)
	if err == nil {
		d.delivered = true
		d.rejectedInARow = 0
	}
	isSkipped := errors.Is(err, ErrSkipped)
	// A rate limit says nothing about these changes, so they keep their turn.
	if d.report.isRefresh && !isRateLimit(err) {
		n.refreshed.record(changes, err == nil || isSkipped)
	}
	if err == nil || isSkipped {
		for _, c := range changes {
			d.skipped[c.id()] = isSkipped
			d.settled[c.id()] = true
			delete(n.rejections.attempts, c.id())
		}
		return nil
	}

	if isContentRejection(err) && d.rejectedInARow < maxRejectionsInARow {
		d.rejectedInARow++
		return err
	}
	if mayBeUnknownIncident(err) {
		d.skipPrecautions(changes)
	}
	if mayHaveArrived(err) {
		d.unconfirmed = append(d.unconfirmed, d.unsettledAmong(changes)...)
	}
	d.admitsNews = false
	continues := false
	if n.settings.BatchSize == 1 && mayBeRefusal(err) {
		continues = d.noteRefusal(changes[0], err)
	}
	if n.settings.BatchSize == 1 && isTransient(err) {
		n.overloads[changes[0].id()] = time.Now()
	}
	if continues {
		d.refusal = err
	} else {
		d.failure, d.stoppedEarly = err, true
	}
	return err
}

// notificationFor returns the message for some changes. A notifier with batches lists each alert, because its receiver
// tracks them one by one. Any other sends a summary for people to read.
func (d *delivery) notificationFor(changes []change) Notification {
	if d.notifier.settings.BatchSize > 0 {
		return notificationOf(alertsOf(changes)...)
	}
	return d.report.summaryNotification(changes)
}

// sendShortened retries a change that the receiver has rejected on its own, this time with a shorter text.
func (d *delivery) sendShortened(ctx context.Context, c change, rejection error) {
	short := c.shortened()
	if short.Summary == c.Summary {
		d.reject(c, rejection)
		return
	}

	err := d.sendOnce(ctx, []change{short})
	if err == nil {
		log := d.notifier.env.Log()
		log.Warn("notification rejected; sent it shortened", "in", d.notifier.String(),
			"text", c.Summary, "err", rejection, "fix", "adapt the message or the notifier's body function")
		return
	}
	if !d.isRejection(err) {
		d.withhold(c)
		return
	}
	d.reject(c, err)
}

// reject schedules another attempt for a change, or drops it after the last one.
func (d *delivery) reject(c change, err error) {
	d.rejection = err
	rejections := &d.notifier.rejections
	rejections.attempts[c.id()]++
	attempts := rejections.attempts[c.id()]
	if attempts < maxAttempts {
		rejections.retryAt = time.Now().Add(rejectionDelay)
		d.withhold(c)
		return
	}

	if attempts == maxAttempts {
		log := d.notifier.env.Log()
		if rejections.isProbe(c) {
			log = log.With("retry", "until the problem ends")
		}
		log.Warn("notification rejected; dropped it", "in", d.notifier.String(), "text", c.Summary, "err", err,
			"fix", "adapt the message or the notifier's body function")
	}
	if c.isOpen {
		// The problem stays unreported, so that the receiver gets no resolution for a problem that it does not know.
		// The count of attempts is kept, so that later reports know that it was dropped; see staysDropped.
		d.withhold(c)
	} else {
		d.settled[c.id()] = true
		delete(rejections.attempts, c.id())
	}
}

// withhold records that some changes were not delivered.
func (d *delivery) withhold(changes ...change) {
	for _, c := range changes {
		c.withhold()
		d.withheldKeys[c.Key] = true
		d.withheldCritical = d.withheldCritical || c.isCriticalProblem()
	}
}
