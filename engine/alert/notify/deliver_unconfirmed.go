package notify

import (
	"maps"
	"slices"
)

// A receiver can take a message and then fail to respond, so a failed delivery may leave its incident open or closed.
// Such a problem is recorded as unconfirmed, and the next report sends its current state, whichever that is.

// markUnconfirmed records in a set that the receiver may or may not have got an alert.
func (t *tracker) markUnconfirmed(set problemSet, a Alert, ref problemRef) {
	if ref.Scope != t.scope {
		return
	}
	p, isKnown := set[ref.ID]
	if !isKnown {
		p = t.before[ref.ID]
	}
	if p.isUnnamed() {
		p.Alert = a
		p.Kind = kindProblem
	}
	p.Unconfirmed = true
	isKnownWarning := t.wasReported(ref.ID) && a.Severity != critical
	if a.Kind == kindProblem && !isKnownWarning {
		p.Undelivered = true
	}
	set[ref.ID] = p
}

// markUnconfirmed records that some changes may or may not have arrived. For a repetition, that makes no difference.
func (r *report) markUnconfirmed(changes []change) {
	for _, t := range r.trackers() {
		for _, c := range changes {
			if !c.isRepeat {
				t.markUnconfirmed(t.after, c.Alert, c.problem)
			}
		}
	}
}

// skipPrecautions gives up the resolutions that the receiver may not need. One that fails for that very reason would fail
// for ever, and hold up other messages.
func (d *delivery) skipPrecautions(changes []change) {
	for _, c := range changes {
		if c.isPrecaution {
			d.settled[c.id()], d.skipped[c.id()] = true, true
		}
	}
}

// saveProgress saves the record that the next process needs if this one ends during the delivery.
func (d *delivery) saveProgress() {
	interim := *d.report
	interim.own, interim.shared, interim.pair = d.report.own.fork(), d.report.shared.fork(), d.report.pair.fork()
	interim.markUnconfirmed(d.unsettled())
	// An error recurs at the end of the delivery, which returns it.
	_ = d.notifier.saveTrackers(&interim)
	d.report.hasInterimRecord = true
}

func (t *tracker) fork() *tracker {
	forked := *t
	forked.after = maps.Clone(t.after)
	return &forked
}

// applyTo updates a tracker with what the directors have delivered, and with what they have only tried to deliver.
func (ps *peers) applyTo(t *tracker, reportsFor func(election string) bool) {
	ps.log.applyTo(t, ps.file, reportsFor)

	// The log does not know of a failed delivery, so its entry counts only if it is the answer to a relay request.
	for id, p := range t.saved {
		isRelayed := func(request sharedChange) bool { return request.Alert.Key == p.Key && ps.log.covers(request) }
		if p.Unconfirmed && !slices.ContainsFunc(ps.states.own().RelayRequests, isRelayed) {
			t.before[id] = p
		}
	}
	// Any director may have tried an open request, and its owner may be gone.
	for _, state := range ps.states.values {
		for _, request := range state.RelayRequests {
			id := request.Problem.ID
			hasOtherKey := t.wasReported(id) && t.keyOf(id) != request.Alert.Key
			if ps.log.covers(request) || hasOtherKey || !reportsFor(request.Problem.Election) {
				continue
			}
			// The next log entry must cover the request, even if the clock of its owner is ahead.
			ps.lastStamp = max(ps.lastStamp, request.Stamp)

			// The receiver has the alert whether or not a refresh has arrived, so a pause must not take it for news.
			isKnownRepeat := request.IsRepeat && t.wasReported(id)
			if !isKnownRepeat {
				t.markUnconfirmed(t.before, request.Alert, request.Problem)
			}
		}
	}
}
