package notify

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

const (
	// slowMessage is the time after which a delivery saves its progress. Most messages are faster, and cause no write.
	slowMessage = time.Second

	// minResponseWait is how long a receiver may take before a message is abandoned for an urgent problem.
	minResponseWait = 5 * time.Second
)

var errPreempted = errors.New("the receiver had not responded when a critical problem became due")

// sendWatched sends one message of a report, and keeps following the problems while the receiver is slow.
func (d *delivery) sendWatched(ctx context.Context, changes []change) error {
	if ctx.Err() != nil {
		// The policy was replaced, and its next version delivers the message.
		return unsentError{ErrCanceled}
	}
	if hasOfflinePage(changes) && !d.notifier.isOffline() {
		return unsentError{errLinkIsBack}
	}
	m := d.notificationFor(changes)
	ctx, cancel := sendContext(ctx)
	defer cancel()
	ctx, abandon := context.WithCancelCause(ctx)

	// Only the watcher uses the report until the message has ended.
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer abandon(nil)
	watcher.Go(func() { abandon(d.watch(ctx, changes)) })
	return d.notifier.sendWithSender(ctx, m)
}

// watch returns when ctx ends, or with the reason to abandon a message that has taken minResponseWait. Any message
// makes way for an edited notifier, which may have been corrected. It makes way for a new urgent problem only if it
// announces no new critical problem itself, or is a probe. One of the [offlinePages] ends as soon as the link returns.
func (d *delivery) watch(ctx context.Context, changes []change) error {
	isSlow, nextLook := time.After(slowMessage), time.After(minResponseWait)
	var lookAtLink <-chan time.Time
	if hasOfflinePage(changes) {
		lookAtLink = time.Tick(linkPollInterval)
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-lookAtLink:
			if !d.notifier.isOffline() {
				return errLinkIsBack
			}
		case <-isSlow:
			d.saveProgress()
		case <-nextLook:
			nextLook = time.After(d.notifier.Interval())
			if d.notifier.wasEdited() {
				return ErrCanceled
			}
			if !d.notifier.isPreempted(d.report) {
				continue
			}
			if !slices.ContainsFunc(changes, change.beginsCriticalProblem) {
				return errPreempted
			}
			d.keepUrgentProblems(ctx)
			if d.isProbing {
				return errPreempted
			}
		}
	}
}

// keepUrgentProblems records the urgent problems that the report lacks as undelivered, because they may end before the
// next report.
func (d *delivery) keepUrgentProblems(ctx context.Context) {
	n, r := d.notifier, d.report
	list := n.problemList()
	if list == nil {
		return
	}
	list = n.inhibit(ctx, list)
	list = n.withoutRelieved(list)
	list = n.withoutOldResults(list)
	r.rows = list.Rows
	for _, p := range n.coverage.covered(n.urgentProblems(list), n.env.Policy, list.Notified) {
		t, id := n.responsibility.trackerFor(r, p), idOf(p.Key())
		if t == nil || r.critical[id] || t.wasReported(id) || t.staysReported(id) {
			continue
		}
		a := t.origin.alertFor(p)
		a.Summary = r.summaryOf(p)
		t.after[id] = reportedProblem{Alert: a, Undelivered: true}
	}
	d.saveProgress()
}

// criticalIDs returns the IDs of the critical problems in a list.
func criticalIDs(list *model.ProblemList) map[problemID]bool {
	ids := map[problemID]bool{}
	for _, p := range list.Open {
		if p.Severity == problem.Critical {
			for _, id := range idsOf(p) {
				ids[id] = true
			}
		}
	}
	return ids
}

// isPreempted reports whether a critical problem that began after a report was built has become urgent. It is safe to
// call from any goroutine.
func (n *Notifier) isPreempted(r *report) bool {
	list := n.problemList()
	if list == nil || r.holdsNews {
		return false
	}
	list = n.coverage.withoutIgnoredQuorums(list)
	isNew := func(p problem.Problem) bool { return isUrgent(p, r.urgentAge) && !r.critical[idOf(p.Key())] }
	for _, p := range n.coverage.covered(n.urgentProblems(list), n.env.Policy, list.Notified) {
		hasEscalated := isOutage(p) && isNew(escalationOf(p))
		if isNew(p) || hasEscalated {
			return true
		}
	}
	return false
}

// pollRecoveries updates the [recoveryWatch] during a delivery, and reports whether the end of a problem has settled.
func (n *Notifier) pollRecoveries() bool {
	list := n.problemList()
	if list == nil {
		return false
	}
	n.recoveries.observe(list)
	return n.recoveries.hasSettled(list)
}
