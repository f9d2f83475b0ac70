package notify

import (
	"context"
	"maps"
	"slices"
	"time"
)

const (
	// A change that the receiver rejects even alone and shortened has maxAttempts, rejectionDelay apart.
	maxAttempts    = 3
	rejectionDelay = 30 * time.Second

	// After so many rejected messages in a row, the receiver seems to accept none, and the delivery has failed.
	maxRejectionsInARow = 32
)

// A changeID identifies a change from one report to the next.
type changeID struct{ kind, key string }

func (c change) id() changeID { return changeID{c.Kind, c.Key} }

// rejections counts the attempts for the changes that the receiver has rejected for their content. They are not saved,
// so a reload, which may have corrected the notifier, sends the open problems again.
type rejections struct {
	attempts map[changeID]int
	retryAt  time.Time // zero if no change waits for another attempt
}

func (r *rejections) isDue() bool { return !r.retryAt.IsZero() && !time.Now().Before(r.retryAt) }

// keepOnly forgets all but the changes that are about to be delivered.
func (r *rejections) keepOnly(changes []change) {
	kept := map[changeID]int{}
	for _, c := range changes {
		kept[c.id()] = r.attempts[c.id()]
	}
	maps.DeleteFunc(kept, func(_ changeID, attempts int) bool { return attempts == 0 })
	*r = rejections{attempts: kept}
}

// A delivery sends the changes of one report, and withholds those that have not arrived. A message that the receiver
// rejects for its content is split at once, so that only the change at fault is left over.
type delivery struct {
	notifier *Notifier
	report   *report

	delivered bool  // any message has arrived
	isStopped bool  // it sends no further message
	failure   error // of the receiver as a whole
	rejection error // of the last change that was left over or dropped

	owesCritical   bool            // a critical problem was withheld
	withheld       map[string]bool // the keys of alerts
	rejectedInARow int
}

// deliver sends a report, the most urgent changes first. It sends nothing while the receiver wants to be left alone.
func (n *Notifier) deliver(ctx context.Context, r *report) *delivery {
	d := &delivery{notifier: n, report: r, isStopped: n.retries.isWaiting(), withheld: map[string]bool{}}
	changes := r.sortedChanges(n.resolved)
	n.rejections.keepOnly(changes)
	size := n.batch
	if size == 0 {
		size = max(1, len(changes))
	}
	for part := range slices.Chunk(changes, size) {
		d.send(ctx, part)
	}
	return d
}

// send delivers changes in one message, or in several if the receiver rejects that.
func (d *delivery) send(ctx context.Context, changes []change) {
	changes = d.admit(changes)
	if len(changes) == 0 {
		return
	}
	err := d.attempt(ctx, changes)
	switch {
	case err == nil:
	case d.failure != nil:
		d.withhold(changes...)
	case len(changes) > 1:
		half := len(changes) / 2
		d.send(ctx, changes[:half])
		d.send(ctx, changes[half:])
	default:
		d.sendShortened(ctx, changes[0], err)
	}
}

// admit returns the changes that may be sent now, and withholds the others.
func (d *delivery) admit(changes []change) (admitted []change) {
	hasSent := d.delivered || d.rejectedInARow > 0
	if hasSent && !d.isStopped {
		d.isStopped = d.notifier.isOvertaken(d.report)
	}
	for _, c := range changes {
		wasDropped := c.isOpen && d.notifier.rejections.attempts[c.id()] >= maxAttempts && !d.report.refresh
		followsWithheld := d.withheld[c.Key] // the end of a problem must not arrive before its beginning
		if d.isStopped || wasDropped || followsWithheld {
			d.withhold(c)
		} else {
			admitted = append(admitted, c)
		}
	}
	return admitted
}

// attempt sends one message. Any error but a rejection of its content stops the delivery.
func (d *delivery) attempt(ctx context.Context, changes []change) error {
	n := d.notifier
	err := n.transmit(ctx, d.report, d.report.noticeOf(changes, n.batch == 0))
	switch {
	case err == nil:
		d.delivered, d.rejectedInARow = true, 0
		for _, c := range changes {
			delete(n.rejections.attempts, c.id())
		}
	case isAboutContent(err) && d.rejectedInARow < maxRejectionsInARow:
		d.rejectedInARow++
	default:
		d.failure, d.isStopped = err, true
	}
	return err
}

// sendShortened follows up on a change that the receiver has rejected in a message of its own.
func (d *delivery) sendShortened(ctx context.Context, c change, rejection error) {
	short := c.shortened()
	if short.Summary == c.Summary {
		d.reject(c, rejection)
		return
	}
	err := d.attempt(ctx, []change{short})
	switch {
	case err == nil:
		d.notifier.host.Log().Warn("notification rejected; sent it shortened", "in", d.notifier.String(), "text", c.Summary, "err", rejection)
	case d.failure != nil:
		d.withhold(c)
	default:
		d.reject(c, err)
	}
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
		d.notifier.host.Log().Warn("notification rejected; dropped it", "in", d.notifier.String(), "text", c.Summary, "err", err)
	}
	if c.isOpen {
		d.withhold(c) // it stays unreported, and admit holds it back
	} else {
		delete(rejections.attempts, c.id())
	}
}

func (d *delivery) withhold(changes ...change) {
	for _, c := range changes {
		c.withhold()
		d.withheld[c.Key] = true
		d.owesCritical = d.owesCritical || c.isCriticalProblem()
	}
}
