package notify

import (
	"errors"
	"slices"
	"time"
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
