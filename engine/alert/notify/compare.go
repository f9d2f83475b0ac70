package notify

import (
	"context"
	"maps"
	"slices"

	"luavs/engine/model"
	"luavs/engine/model/problem"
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
