package notify

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"luavs/internal/textfmt"
)

// record is the stage that tells the other directors what a delivery has achieved, and saves that for the next version
// of the policy. It returns an error if something cannot be saved.
func (n *Notifier) record(d *delivery) error {
	d.publishOutcome()
	saveErr := n.updateLastFailure(d)

	// A delivery stops early if the receiver fails, a backoff is running, or a new urgent problem must go first.
	r := d.report
	achievedNothing := d.stoppedEarly && !d.delivered && d.rejection == nil
	mustRemember := r.hasInterimRecord || slices.ContainsFunc(r.trackers(), (*tracker).hasChanged)
	if achievedNothing && !mustRemember && n.peers == nil {
		// There is nothing new to record, and a receiver that is down should not cause a write at each retry. With
		// peers, another director may have delivered something.
		return saveErr
	}
	return errors.Join(saveErr, n.recordReport(r))
}

// publishOutcome logs the delivered changes, and asks the peers to relay the others. It must follow
// [Notifier.retry], which notes a Retry-After.
func (d *delivery) publishOutcome() {
	n := d.notifier
	if n.peers == nil {
		return
	}
	n.offline.forgetSent(d)
	n.peers.logDelivered(d.settledChanges(), d.skipped)
	n.peers.requestRelay(d.unsettled(), max(0, time.Until(n.retries.notBefore)))
	n.remoteProblems.forgetResolved(d.report)
}

// recordReport remembers and saves what a report has delivered.
func (n *Notifier) recordReport(r *report) error {
	n.reportedOwn = r.own.after
	n.reportedShared = r.shared.after
	n.reportedPair = r.pair.after

	notesErr := n.newest.Load().forgetDeliveredNotes(r.notes)
	return errors.Join(notesErr, n.saveTrackers(r))
}

// saveTrackers saves the problems that the receiver knows of after a report.
func (n *Notifier) saveTrackers(r *report) error {
	save := func(key string, t *tracker) error {
		// A report saves even unchanged problems, in case the store was full at the last attempt. A refresh does not,
		// because refreshes can be seconds apart.
		savesUnchanged := !r.isRefresh && len(t.after) > 0
		if !savesUnchanged && !t.hasChanged() && !r.hasInterimRecord {
			return nil
		}
		return n.saveProblems(key, t.after)
	}
	ownErr := save(n.ownProblemsKey(r.director), r.own)
	pairErr := save(n.pairProblemsKey(r.director), r.pair)

	// In a cluster, the shared record belongs to the leader.
	var sharedErr error
	if !n.responsibility.isStandby() {
		sharedErr = save(n.sharedProblemsKey(), r.shared)
	}
	return errors.Join(ownErr, pairErr, sharedErr)
}

// A notifier that has failed counts as a problem until it delivers a message or a test, even if it has nothing left to
// send. The reason is saved, because neither a reload nor a restart proves that the notifier works again.

// NoteTest records that another process has delivered a test with this notifier. The next call of [Notifier.Run] clears
// the last failure, and retries any undelivered messages. NoteTest does not block.
func (n *Notifier) NoteTest() { n.wasTested.Store(true) }

// clearFailureIfTested forgets the last failure if a test has been delivered since the last run.
func (n *Notifier) clearFailureIfTested() error {
	wasTested := n.wasTested.Swap(false)
	if !wasTested {
		return nil
	}
	// The receiver accepts messages again, so its Retry-After is outdated.
	n.retries.notBefore = time.Time{}
	n.retries.expedite()
	return n.setLastFailure("")
}

// updateLastFailure records why a delivery has failed, or clears the last failure if a message has arrived and none has
// failed. It returns an error if the reason cannot be saved.
func (n *Notifier) updateLastFailure(d *delivery) error {
	// A missing link says nothing about the receiver, and if the page is dropped, no message would clear that failure.
	lackedLink := n.offline.isOffline && isUnsent(d.failure)
	if policyWasReplaced(d.failure) || lackedLink {
		return nil
	}
	// The failure of a relay lasts only as long as its retries. The owner of the message reports its own failure, and a
	// backup may have nothing more to send that would clear this one.
	hasOwnChanges := slices.ContainsFunc(d.changes, func(c change) bool { return c.relayed == nil })
	err := cmp.Or(d.failure, d.rejection)
	if err != nil && hasOwnChanges {
		return n.setLastFailure(err.Error())
	}
	if d.delivered {
		return n.setLastFailure("")
	}
	return nil
}

// failure returns why the notifier counts as a problem, or nil if it works.
func (n *Notifier) failure() error {
	last := n.loadLastFailure()
	if n.retries.err != nil {
		return n.retries.err
	}
	if last == "" {
		return nil
	}
	if n.resends != (resends{}) {
		return fmt.Errorf("%s; will retry", last)
	}
	return fmt.Errorf("%s; this remains a problem until a message or a test is delivered", last)
}

// loadLastFailure returns the reason of the last failure, or an empty string. Only the first call reads the store.
func (n *Notifier) loadLastFailure() string {
	if n.lastFailure == nil {
		n.lastFailure = new(string)
		n.load(n.ownKey(failureName), n.lastFailure)
	}
	return *n.lastFailure
}

// setLastFailure saves the reason of the last failure. An empty reason clears it.
func (n *Notifier) setLastFailure(reason string) error {
	reason = textfmt.Printable(reason, MaxSummary)
	if reason == n.loadLastFailure() {
		return nil
	}
	n.lastFailure = &reason
	if reason == "" {
		n.deleteSaved(n.ownKey(failureName))
		return nil
	}
	return n.save(n.ownKey(failureName), reason)
}
