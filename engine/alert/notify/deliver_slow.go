package notify

import (
	"context"
	"slices"
	"sync"
	"time"
)

// slowMessage is the time after which a delivery saves its progress. Most messages are faster, and cause no such write.
const slowMessage = time.Second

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
	list = n.withoutStarting(ctx, n.coverage.withoutNoise(list))
	list = n.withoutInhibited(list)
	list = n.withoutRelieved(n.coverage.withoutIgnoredQuorums(list))
	r.rows = list.Rows
	for _, p := range n.coverage.covered(n.urgentProblems(list), n.env.Policy) {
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
