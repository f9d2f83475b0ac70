package notify

import (
	"cmp"
	"slices"

	"luavs/engine/model/problem"
	"luavs/engine/status/summary"
	"luavs/internal/textfmt"
)

// This file compares the problems that are open now with a tracker of those that were reported, and adds each difference
// to a report as a change.

// addOpen records an open problem in a tracker. It adds a change if the problem is new, affects more virtual servers
// than before or could not be delivered earlier, or if the report repeats all open problems. During a pause, it adds
// only the repetition of a problem that the receiver is known to have.
func (r *report) addOpen(t *tracker, p problem.Problem, election string) {
	id := t.origin.idOf(p)
	if t.staysReported(id) {
		return
	}

	previous, wasReported := t.before[id]
	receiverHasIt := wasReported && !previous.Undelivered && !previous.Unconfirmed
	if r.holdsNews && !receiverHasIt {
		if wasReported {
			t.after[id] = previous
		}
		return
	}

	current := reportedProblem{Alert: previous.Alert, Reach: previous.Reach}
	if !r.holdsNews {
		current.Reach = max(previous.Reach, len(p.Services))
	}
	current.WasBelowQuorum = previous.WasBelowQuorum || p.BelowQuorum
	current.WasFailingOpen = previous.WasFailingOpen || p.FailingOpen
	if current.isUnnamed() {
		current.Alert = t.origin.alertFor(p)
		current.Summary = r.summaryOf(p)
	}
	t.after[id] = current

	isNew := !receiverHasIt || current.Reach > previous.Reach
	isUrgentAndNew := isNew && isUrgent(p, r.urgentAge)
	if isUrgentAndNew {
		r.urgent = append(r.urgent, urgentKey{id: id, reach: current.Reach})
	}
	if !isNew && !r.isRefresh {
		return
	}

	current.Summary = r.summaryOf(p)

	// If the change is not delivered, an urgent problem is recorded as undelivered, so that it is reported even if it
	// ends first. For any other problem the tracker is restored, and the next report finds the same difference.
	mustBeSaved := isUrgentAndNew || previous.Undelivered
	withhold := func() {
		switch {
		case mustBeSaved:
			// If a finding has only spread, the receiver has its alert, which needs a resolution even during a pause.
			mayBeOpen := previous.Unconfirmed || receiverHasIt
			t.after[id] = reportedProblem{Alert: current.Alert, Reach: current.Reach, Undelivered: true, Unconfirmed: mayBeOpen}
		case wasReported:
			t.after[id] = previous
		default:
			delete(t.after, id)
		}
	}
	opening := change{Alert: current.Alert, statement: r.opening(p), isOpen: true, isRepeat: !isNew, withhold: withhold}
	opening.problem = problemRef{Scope: t.scope, ID: id, Reach: current.Reach, Election: election}
	opening.problem.WasBelowQuorum = current.WasBelowQuorum
	opening.problem.WasFailingOpen = current.WasFailingOpen
	r.changes = append(r.changes, opening)
}

// addAbsent handles the reported problems that are no longer open: it resolves those that are known to be over, and
// keeps the others. It must be called after addOpen has seen all open problems.
func (r *report) addAbsent(t *tracker, resolver *resolver) {
	ids := t.absent()
	alerts := map[problemID]Alert{}
	for _, id := range ids {
		alerts[id] = resolver.savedAlert(t, id)
	}
	slices.SortStableFunc(ids, func(x, y problemID) int {
		a, b := alerts[x], alerts[y]
		return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(a.Server, b.Server))
	})

	for _, id := range ids {
		a := alerts[id]
		if resolver.isUndecided(id, a) {
			r.addUndecided(t, id, a)
			continue
		}
		hasNeverArrived := t.before[id].Undelivered && !t.before[id].Unconfirmed
		if r.holdsNews && hasNeverArrived {
			continue
		}
		// The receiver must hear of each critical problem, so an undelivered start precedes the resolution.
		if t.before[id].Undelivered && r.reportsLate(a) && !resolver.stillOpen[id] {
			r.addMissed(t, id, a)
		}
		ending := resolver.ending(id, a)
		if a.isUnnamed() {
			a = t.origin.identify(Alert{Name: nameRemoved, Severity: warning}, id)
		}
		r.addResolved(t, id, a, ending)
	}
}

// reportsLate reports whether the start of a problem is delivered even if the problem has ended meanwhile.
func (r *report) reportsLate(a Alert) bool { return a.Severity == critical && !r.holdsNews }

// addUndecided keeps a problem that may or may not be over. A refresh repeats its alert, so that the receiver does not
// let it expire.
func (r *report) addUndecided(t *tracker, id problemID, a Alert) {
	t.after[id] = t.before[id]
	isHeldBack := r.holdsNews && t.before[id].Unconfirmed
	canRepeat := !a.isUnnamed() && !t.before[id].Undelivered && !isHeldBack
	if r.isRefresh && canRepeat {
		repeat := change{Alert: a, isOpen: true, isRepeat: true, problem: t.refOf(id), withhold: func() {}}
		r.changes = append(r.changes, repeat)
	}
}

// addMissed adds the start of a critical problem that ended before it could be delivered. The caller must add its
// resolution next.
func (r *report) addMissed(t *tracker, id problemID, a Alert) {
	a.Summary = textfmt.Printable("Delivered late, and already resolved: "+a.Summary, MaxSummary)
	withhold := func() { t.after[id] = t.before[id] }
	r.changes = append(r.changes, change{Alert: a, statement: a.sentence(a.Summary), problem: t.refOf(id), withhold: withhold})
}

// addResolved adds the resolution of a problem.
func (r *report) addResolved(t *tracker, id problemID, a Alert, ending summary.Statement) {
	isPrecaution := t.before[id].Undelivered && !r.reportsLate(a)
	withhold := func() {
		if t.staysReported(id) {
			// The change of addMissed was withheld too, so the problem is still undelivered.
			return
		}
		// The start of a critical problem has been delivered, so only its resolution remains to be sent.
		previous := t.before[id]
		previous.Undelivered = isPrecaution
		t.after[id] = previous
	}
	resolution := change{Alert: a.resolvedAs(ending.String()), statement: ending, problem: t.refOf(id), withhold: withhold}
	resolution.isPrecaution = isPrecaution
	r.changes = append(r.changes, resolution)
}
