package notify

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status/summary"
	"luavs/internal/textfmt"
)

// compare is the stage that builds the report: the notes, and the differences between a list and the problems that were
// reported. The list open also has the problems that earlier stages have left out. compare fails only if the engine
// cannot list the servers, which happens when a policy or the daemon is stopping.
func (n *Notifier) compare(ctx context.Context, list, open *model.ProblemList) (*report, error) {
	n.gathering.end()
	r := n.newReport(list)
	hasDropped := n.offline.conclude(r, n.env.Log())
	if hasDropped {
		// The next report resolves an earlier outage with the same key, if the notification log has that open.
		n.gathering.start()
	}
	r.critical = criticalIDs(n.coverage.withoutIgnoredQuorums(open))
	if !r.holdsNews {
		r.addNotes(n.undeliveredNotes())
	}
	err := n.addProblems(ctx, r, list)
	return r, err
}

// newReport returns a report that knows which problems were reported, and has no changes yet.
func (n *Notifier) newReport(list *model.ProblemList) *report {
	director := list.Director
	// In a cluster, only the leader resolves the problems of servers, so the other directors do not load them.
	if n.reportedShared == nil && !n.responsibility.isStandby() {
		n.reportedShared = n.savedProblems(n.sharedProblemsKey())
	}
	if n.reportedOwn == nil {
		n.reportedOwn = n.savedOwnProblems(director)
		n.reportedPair = n.savedProblems(n.pairProblemsKey(director))
	}
	own := n.ownOrigin()
	// Any director of a cluster or a pair may resolve the problem of a server, so its key must not name a director.
	common := n.commonOrigin(list.Policies)
	serversScope, serversOrigin := scope("servers of "+director), own
	if n.env.IsCluster() {
		serversScope, serversOrigin = clusterScope, common
	}
	r := &report{
		director:  director,
		own:       newTracker(scope("problems of "+director), own, n.reportedOwn),
		shared:    newTracker(serversScope, serversOrigin, n.reportedShared),
		pair:      newTracker(pairScope, common, n.reportedPair),
		isRefresh: n.isRefreshDue(),
		holdsNews: n.holdsNews,
		peerNames: list.PeerNames,
		urgentAge: n.urgentAge(),
	}
	if n.peers != nil {
		n.peers.applyTo(r.own, n.responsibility.reportsFor)
		n.peers.applyTo(r.pair, n.responsibility.reportsFor)
		if !n.responsibility.isStandby() {
			n.peers.applyTo(r.shared, n.responsibility.reportsFor)
		}
	}
	return r
}

// addProblems adds to a report the problems that have begun and those that have ended.
func (n *Notifier) addProblems(ctx context.Context, r *report, list *model.ProblemList) error {
	addresses, err := n.addressesFor(ctx, list)
	if err != nil {
		return err
	}
	r.addresses = addresses
	r.rows = list.Rows
	n.responsibility.inherit(r)
	n.addOpenProblems(r, list.Open, list.Notified)

	if len(r.own.absent()) > 0 {
		r.addAbsent(r.own, newResolver(list))
	}
	if len(r.shared.absent()) == 0 && len(r.pair.absent()) == 0 {
		return nil
	}

	// To tell a server that has recovered from one that was removed, the resolver needs the list of all servers. That
	// list is expensive, so it is fetched only when a problem of a server may have ended.
	subjects, err := n.env.Handle.Subjects(ctx, list.Policies)
	if err != nil {
		return err
	}
	resolver := newResolver(list)
	resolver.addSubjects(subjects)
	maps.Copy(resolver.undecided, n.responsibility.joint.held)
	resolver.adopted = n.remoteProblems.adopted
	coversOtherPolicies := n.coverage.LacksServices || n.coverage.coversAllPolicies()
	resolver.awaitsPolicies = coversOtherPolicies && !list.Complete
	r.addAbsent(r.shared, resolver)
	r.addAbsent(r.pair, resolver)
	return nil
}

// addOpenProblems adds to a report the open problems that the notifier covers and this director is responsible for.
func (n *Notifier) addOpenProblems(r *report, open []problem.Problem, notified model.Notified) {
	for _, p := range n.coverage.covered(open, n.env.Policy, notified) {
		// The Part of this kind of problem is the unique name of the notifier that has failed.
		isOwnFailure := p.Name == problem.NotifierFailed && p.Part == n.String()
		if isOwnFailure {
			// A notifier does not report its own failure, because the message could arrive only once the failure is
			// over.
			continue
		}
		t := n.responsibility.trackerFor(r, p)
		if t == nil {
			continue
		}
		election := n.responsibility.electionIn(t, p)
		n.responsibility.joint.reopenOrphan(t, t.origin.idOf(p))
		r.addOpen(t, p, election)
		if t.needsEscalation(p) {
			r.addOpen(t, escalationOf(p), election)
		}
	}
}

// addressesFor returns the address of each virtual server, indexed by name. Messages show addresses, but findings (the
// problems that luavs doctor detects) list only the names of virtual servers. The result is nil if no such finding is
// open.
func (n *Notifier) addressesFor(ctx context.Context, list *model.ProblemList) (map[string]string, error) {
	listsNames := func(p problem.Problem) bool { return len(p.Services) > 0 }
	if !slices.ContainsFunc(list.Open, listsNames) {
		return nil, nil
	}
	subjects, err := n.env.Handle.Subjects(ctx, list.Policies)
	if err != nil {
		return nil, err
	}
	addresses := map[string]string{}
	for _, subject := range subjects {
		addresses[subject.Name] = subject.Service
	}
	return addresses, nil
}

// Each difference between the problems that are open now and a tracker of those that were reported becomes a change.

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
