package notify

import (
	"cmp"
	"context"
	"slices"
	"time"
)

// deliver is the stage that sends the changes of a report, the most urgent first. During a backoff it sends none.
func (n *Notifier) deliver(ctx context.Context, r *report) *delivery {
	n.recoveries = n.recoveries.after(r)
	d := n.newDelivery(r)
	changes := d.unsettled()
	n.attempts = n.attempts.only(r.changes, changes)

	batchSize := cmp.Or(n.settings.BatchSize, max(1, len(changes)))
	// Probes will probably be rejected again, so they go last, and in messages of their own.
	probes, others := n.attempts.splitProbes(changes)
	if d.sendsSingly() {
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

	// failure is the error of the last message that has failed for another reason than its content.
	failure error

	// admitsNews is true if the failure concerns only some messages, so that new ones need not wait for its backoff.
	admitsNews bool

	// unconfirmed has the changes of the messages that have failed, if they may have arrived nevertheless.
	unconfirmed []change

	// rejection is the receiver's answer to the last change that it rejected even on its own.
	rejection error

	// resendAt is when the rejected changes are due again. It is zero if none has an attempt left.
	resendAt time.Time

	// withheldCritical is true if a critical problem was withheld, which shortens the backoff.
	withheldCritical bool

	// withheldKeys has the alert keys of the withheld changes. Later changes with those keys are withheld too.
	withheldKeys map[string]bool

	// rejectedInARow counts the messages that the receiver has rejected since it last accepted one.
	rejectedInARow int

	// isProbing is true once only probes are left to send; see [attempts.isProbe].
	isProbing bool
}

// newDelivery returns a delivery that has sent nothing yet.
func (n *Notifier) newDelivery(r *report) *delivery {
	d := &delivery{notifier: n, report: r, stoppedEarly: n.retries.isWaiting(), withheldKeys: map[string]bool{}}
	due := n.attempts.withoutRefreshed(r.changes, n.settings.RefreshInterval)
	d.changes = n.attempts.inSendingOrder(due)
	d.settled = map[changeID]bool{}
	d.skipped = map[changeID]bool{}
	for _, c := range d.changes {
		d.settled[c.id()] = c.Kind == kindResolved && !n.settings.SendsResolved
	}
	return d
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

// sendSingly sends each change in a message of its own. Until one has arrived, they take turns by their last refusal, so
// that a round begins with the message that is most likely to get through. The others then follow in the given order.
func (d *delivery) sendSingly(ctx context.Context, changes []change) {
	tried := map[changeID]bool{}
	for _, c := range d.notifier.attempts.inTurn(changes, func(a attempt) time.Time { return a.refusedAt }) {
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

// sendOrSplit sends changes in one message. If the receiver rejects the content, it tries each half separately.
func (d *delivery) sendOrSplit(ctx context.Context, changes []change) {
	changes = d.withholdBlocked(changes)
	if len(changes) == 0 {
		return
	}

	v, err := d.sendOnce(ctx, changes)
	switch {
	case v == accepted:
	case v != rejected:
		d.withhold(d.unsettledAmong(changes)...)
	case len(changes) == 1:
		d.sendShortened(ctx, changes[0], err)
	default:
		half := len(changes) / 2
		d.sendOrSplit(ctx, changes[:half])
		d.sendOrSplit(ctx, changes[half:])
	}
}

// withholdBlocked withholds the changes that must not be sent now, and returns the others. Between two messages it
// stops the delivery if the start or end of a critical problem is urgent, so that the next report can put that first.
func (d *delivery) withholdBlocked(changes []change) (admitted []change) {
	hasSent := d.delivered || d.rejectedInARow > 0 || d.failure != nil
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
	switch {
	case d.report.isRefresh:
		// A refresh sends every open problem again.
		return false
	case d.notifier.attempts.isProbe(c):
		// Probes end at the first rejection. Many would exceed maxRejectionsInARow, and the backoff would delay others.
		return d.rejection != nil
	}
	return d.notifier.attempts.isDropped(c)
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

	v, err := d.sendOnce(ctx, []change{short})
	switch v {
	case accepted:
		log := d.notifier.env.Log()
		log.Warn("notification rejected; sent it shortened", "in", d.notifier.String(),
			"text", c.Summary, "err", rejection, "fix", "adapt the message or the notifier's body function")
	case rejected:
		d.reject(c, err)
	default:
		d.withhold(c)
	}
}

// reject schedules another attempt for a change, or drops it after the last one.
func (d *delivery) reject(c change, err error) {
	d.rejection = err
	table := d.notifier.attempts
	table.update(c.id(), func(a *attempt) { a.rejections++ })
	rejections := table[c.id()].rejections
	if rejections < maxAttempts {
		d.resendAt = time.Now().Add(rejectionDelay)
		d.withhold(c)
		return
	}

	if rejections == maxAttempts {
		log := d.notifier.env.Log()
		if table.isProbe(c) {
			log = log.With("retry", "until the problem ends")
		}
		log.Warn("notification rejected; dropped it", "in", d.notifier.String(), "text", c.Summary, "err", err,
			"fix", "adapt the message or the notifier's body function")
	}
	if c.isOpen {
		// The problem stays unreported, so that the receiver gets no resolution for a problem that it does not know.
		// The count of rejections is kept, so that later reports know that it was dropped; see staysDropped.
		d.withhold(c)
	} else {
		d.settled[c.id()] = true
		table.update(c.id(), func(a *attempt) { a.rejections = 0 })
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
