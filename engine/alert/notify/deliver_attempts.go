package notify

import (
	"cmp"
	"slices"
	"time"
)

// No message may keep the others from the receiver, however often it fails. One table therefore remembers what has become
// of each change that is still to be sent, and those that have failed take turns.

// A changeID identifies a change from one report to the next.
type changeID struct{ kind, key string }

func (a Alert) id() changeID { return changeID{kind: a.Kind, key: a.Key} }

// attempts has a row for each change. It is not saved. It outlasts a reload except for the rejections, because the edit may
// have corrected the notifier.
type attempts map[changeID]attempt

// An attempt is what has become of one change so far. The zero value stands for one of which nothing is known.
type attempt struct {
	// refusedAt is when its message was last refused, and overloadedAt when it last got 5xx or 429. Only a notifier with
	// batch = 1 sets them. An overload may be a rate limit, whose next slot belongs to a page, so it moves a change back
	// only within its class of [criticalFirst].
	refusedAt, overloadedAt time.Time

	// rejections counts how often the receiver has rejected its content, even on its own and shortened.
	rejections int

	refresh refreshAttempt
}

// A refreshAttempt is the last time that an unfinished refresh has tried to send a change. It lets the refresh continue
// where it stopped, because one that began again from the top would never get past a receiver's rate limit.
type refreshAttempt struct {
	at         time.Time
	hasArrived bool
}

// update edits the row of a change. An empty row is not kept, so the table stays empty while the receiver works.
func (t attempts) update(id changeID, edit func(*attempt)) {
	a := t[id]
	edit(&a)
	if a == (attempt{}) {
		delete(t, id)
	} else {
		t[id] = a
	}
}

// forgetRejections makes the notifier send the open problems that it has dropped.
func (t attempts) forgetRejections() {
	for id := range t {
		t.update(id, func(a *attempt) { a.rejections = 0 })
	}
}

// forgetRefresh makes the next refresh begin from the top.
func (t attempts) forgetRefresh() {
	for id := range t {
		t.update(id, func(a *attempt) { a.refresh = refreshAttempt{} })
	}
}

// only returns the table for the changes of a report, so that past problems are forgotten. Of a change that need not be
// sent, only its place in the refresh remains.
func (t attempts) only(all, unsettled []change) attempts {
	kept := attempts{}
	for _, c := range all {
		if a, exists := t[c.id()]; exists {
			kept.update(c.id(), func(row *attempt) { row.refresh = a.refresh })
		}
	}
	for _, c := range unsettled {
		if a, exists := t[c.id()]; exists {
			kept[c.id()] = a
		}
	}
	return kept
}

// withoutRefreshed returns the changes without the repeats that have arrived within the interval. Older ones are due
// again, because the receiver may let them expire.
func (t attempts) withoutRefreshed(changes []change, interval time.Duration) []change {
	return slices.DeleteFunc(slices.Clone(changes), func(c change) bool {
		last := t[c.id()].refresh
		return c.isRepeat && c.relayed == nil && last.hasArrived && time.Since(last.at) < interval
	})
}

// inSendingOrder puts what the receiver lacks before what it has, or has rejected too often. Only a refresh sends those,
// the longest untried first. Each thus gets its turn, even if the receiver takes too few messages for the interval, or
// always fails at one of them.
func (t attempts) inSendingOrder(changes []change) []change {
	var news, repeats []change
	inTurn := t.inTurn(sortedChanges(changes), func(a attempt) time.Time { return a.overloadedAt })
	for _, c := range criticalFirst(inTurn) {
		isRejectedWarning := t.isDropped(c) && !t.isProbe(c)
		if c.isRepeat || isRejectedWarning {
			repeats = append(repeats, c)
		} else {
			news = append(news, c)
		}
	}
	slices.SortStableFunc(repeats, func(a, b change) int { return t[a.id()].refresh.at.Compare(t[b.id()].refresh.at) })
	return append(news, repeats...)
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

// inTurn sorts changes by their last failure of one kind, beginning with those that had none. The changes of one alert
// keep their order, and so do notes.
func (t attempts) inTurn(changes []change, failedAt func(attempt) time.Time) []change {
	byQueue := map[string]time.Time{}
	for id, a := range t {
		if failedAt(a).After(byQueue[queueOf(id)]) {
			byQueue[queueOf(id)] = failedAt(a)
		}
	}
	turnOf := func(c change) time.Time { return byQueue[queueOf(c.id())] }
	return slices.SortedStableFunc(slices.Values(changes), func(a, b change) int { return turnOf(a).Compare(turnOf(b)) })
}

// queueOf names the changes that take their turn together. All notes do, because a later one may supersede an earlier.
func queueOf(id changeID) string {
	if id.kind == kindNote {
		return kindNote
	}
	return id.key
}

// isDropped reports whether a change is an open problem that the receiver has rejected maxAttempts times.
func (t attempts) isDropped(c change) bool { return c.isOpen && t[c.id()].rejections >= maxAttempts }

// isProbe reports whether a change is a critical problem that was dropped. A broken receiver can reject everything
// until it is repaired, so such a problem is sent again, as a probe, for as long as it is open.
func (t attempts) isProbe(c change) bool { return c.Severity == critical && t.isDropped(c) }

// splitProbes separates the probes from the other changes. The least rejected probe comes first, so that one whose
// content really is unacceptable cannot block the others. A change with the same key as a probe stays behind it.
func (t attempts) splitProbes(changes []change) (probes, others []change) {
	rejectionsByKey := map[string]int{}
	for _, c := range changes {
		if t.isProbe(c) {
			rejectionsByKey[c.Key] = t[c.id()].rejections
		}
		if rejectionsByKey[c.Key] > 0 {
			probes = append(probes, c)
		} else {
			others = append(others, c)
		}
	}
	slices.SortStableFunc(probes, func(a, b change) int { return cmp.Compare(rejectionsByKey[a.Key], rejectionsByKey[b.Key]) })
	return probes, others
}
