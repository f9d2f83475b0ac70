package notify

import (
	"context"
	"errors"

	"luavs/engine/model"
)

// Run sends the messages that are due. After a failed delivery, every call returns the reason until a message has
// arrived. Calls must not overlap.
func (n *Notifier) Run(ctx context.Context) error {
	hasTurn := n.awaitTurn(ctx)
	if !hasTurn {
		// Without an error, the notifier would count as recovered.
		return ErrCanceled
	}
	defer n.endTurn()
	defer n.handOnFailure()
	defer n.tenures.endRun()
	if n.hasUnseenFailure {
		// Another attempt could outlast this version too, so the status learns of the failure first.
		return n.failure()
	}

	var deferredErr error
	if n.retryDeferred != nil {
		deferredErr = n.retryDeferred(ctx)
	}
	saveTestErr := n.clearFailureIfTested()

	var saveRoundErr, renewErr error
	if list := n.problemList(); list != nil {
		saveRoundErr = n.runRound(ctx, list)
		n.publishWaitingNotes()
		renewErr = n.renewSavedIfDue(list.Director)
	}
	return errors.Join(n.failure(), saveTestErr, saveRoundErr, renewErr, deferredErr)
}

// runRound takes the open problems through all stages. Each stage is in the file of its name. The result is an error
// only if the outcome cannot be saved; [Notifier.failure] returns the errors of the delivery.
func (n *Notifier) runRound(ctx context.Context, open *model.ProblemList) error {
	// These stages are part of every round, because what they notice makes a report due later.
	list := n.inhibit(ctx, open)
	list = n.assign(ctx, list)
	list = n.withoutOldResults(list)
	n.gather(list)
	n.pause()
	isDue := n.schedule(list)
	if !isDue {
		return nil
	}

	r, err := n.compare(ctx, list, open)
	if err != nil {
		// A policy or the daemon is stopping, which is no failure of the notifier. Nothing was recorded as reported, so
		// the next report finds the same differences, even if a new version of the policy makes it.
		return nil
	}
	n.coordinate(r)
	d := n.deliver(ctx, r)
	n.retry(d)
	return n.record(d)
}
