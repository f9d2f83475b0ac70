package notify

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"luavs/engine/model/problem"
	"luavs/engine/store/identity"
)

// A lineage is what all versions of a notifier share, from one reload to the next. A delivery outlasts a reload, so the
// versions take turns, and none loads the saved problems while an earlier one can still change them.
type lineage struct {
	newest atomic.Pointer[Notifier]

	// turn is full during a run. It guards the fields below.
	turn chan struct{}

	// lastSettings is the [Settings.Hash] of the version that has run last.
	lastSettings identity.CodeHash

	// nextMessageAt is when [Settings.MinInterval] has passed since the last delivered message.
	nextMessageAt time.Time

	// lastSeenPaused is the last run during an operator's pause, and holdsNews the result of [Notifier.pause].
	lastSeenPaused time.Time
	holdsNews      bool

	// retries delays the next attempt after a failure that would hit any message, such as a timeout.
	retries backoff

	// attempts has what has become of single changes.
	attempts attempts

	// relievedAt says for each outage when this director was last relieved of it; see [Notifier.withoutRelieved].
	relievedAt map[problem.Key]time.Time

	// hasUnseenFailure is true if a delivery has failed after a reload, when the status no longer shows its version.
	hasUnseenFailure bool

	// lateStarts has the outages of the servers that have not become healthy within their grace.
	lateStarts map[problem.Key]lateStart

	// recoveries makes the end of a critical problem urgent.
	recoveries recoveryWatch

	// responsibility decides which problems this director reports, and which it leaves to another director.
	responsibility responsibility

	// offline has the pages that may be due to this director's link, and tenures the evidence for those of the others.
	offline offlinePages
	tenures tenures
}

func newLineage(first *Notifier) *lineage {
	l := &lineage{turn: make(chan struct{}, 1), attempts: attempts{}, offline: newOfflinePages()}
	l.newest.Store(first)
	return l
}

// TakeOver continues the same notifier in the previous version of the policy. A reload is no change of the problems, so
// even frequent ones delay no message. TakeOver must precede the first [Notifier.Run], and does not block.
func (n *Notifier) TakeOver(previous *Notifier) {
	previous.mu.Lock()
	notes, moved := slices.Clone(previous.notes), maps.Clone(previous.movedNotes)
	previous.mu.Unlock()
	// [Notifier.Add] starts a gather period before it adds a note, so in this order no note is taken over without one.
	n.gathering.takeOver(&previous.gathering)

	n.mu.Lock()
	defer n.mu.Unlock()
	n.lineage = previous.lineage
	n.newest.Store(n)
	if n.notes == nil {
		n.notes, n.movedNotes = notes, moved
	}
}

// wasEdited reports whether a version with other settings has replaced this one.
func (n *Notifier) wasEdited() bool { return n.newest.Load().settings.Hash != n.settings.Hash }

// awaitTurn waits until no other version runs. Unless it returns false, the caller must call [lineage.endTurn].
func (n *Notifier) awaitTurn(ctx context.Context) bool {
	select {
	case n.turn <- struct{}{}:
	case <-ctx.Done():
		return false
	}
	if n.newest.Load() != n {
		n.endTurn()
		return false
	}
	if n.settings.Hash != n.lastSettings {
		// Retry-After was the response to other settings, such as a wrong token.
		n.lastSettings = n.settings.Hash
		n.retries.notBefore = time.Time{}
		// The receiver has even the refreshed alerts with the former settings.
		n.attempts.forgetRefresh()
	}
	if !n.hasRun {
		// The edit may have corrected the notifier, or shortened its pause.
		n.hasRun = true
		n.retries.expedite()
		n.attempts.forgetRejections()
		n.nextMessageAt = time.Now().Add(min(time.Until(n.nextMessageAt), n.settings.MinInterval))
		n.restoreRefresh()
	}
	return true
}

func (l *lineage) endTurn() { <-l.turn }

// handOnFailure leaves the failure of a version that was replaced during its run to the next version.
func (n *Notifier) handOnFailure() {
	hasFailed := n.retries.err != nil && !policyWasReplaced(n.retries.err)
	n.hasUnseenFailure = hasFailed && n.newest.Load() != n
}
