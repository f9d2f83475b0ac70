package notify

import (
	"cmp"
	"context"
	"maps"
	"time"

	"luavs/engine/ha/leadership"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/ipvs"
)

// assign is the stage that finds out which problems this director reports, and which it leaves to another. It catches
// up with the [peers] for that. The result lacks the problems that only seem open from here, and has those that only
// the others see.
func (n *Notifier) assign(ctx context.Context, list *model.ProblemList) *model.ProblemList {
	n.updateResponsibility(ctx, list)
	n.followLink()
	list = n.withoutOutdated(list)
	list = n.withoutRelieved(list)
	n.followJointProblems(list)
	return n.withRemoteProblems(list)
}

// updateResponsibility finds out which director is in charge now, and schedules a report if that has changed.
func (n *Notifier) updateResponsibility(ctx context.Context, list *model.ProblemList) {
	resp := &n.responsibility
	resp.elections = n.env.Query(ctx, n.election())
	resp.sharesCommands = n.isShared()
	if n.env.IsCluster() {
		// Another leader may have changed the shared record, so the next report must load it again.
		n.reportedShared = nil
	}

	n.syncPeers()
	hasChanged := resp.updateReporters(n.peers)
	if hasChanged {
		n.gathering.start()
	}

	if n.peers == nil {
		// The master runs the same notifier, so this is the longest that it waits before it sends a resolution.
		masterDelay := maxGatherPeriods*n.settings.GatherPeriod + n.settings.MinInterval
		covered := n.coverage.covered(list.Open, n.env.Policy, list.Notified)
		covered = append(covered, likelyEscalations(covered, n.urgentAge())...)
		resp.updatePresumed(covered, list, masterDelay)
	} else {
		// The notification log replaces the presumptions from before the sharing began, which nothing would end.
		resp.presumed = nil
	}
}

// A responsibility decides which problems this director reports, and which it leaves to the leader of its cluster or to
// the master of its VRRP pair.
type responsibility struct {
	// elections says which director is currently the leader of the cluster, and the master for each virtual server.
	elections leadership.Results

	// sharesCommands is true if operator commands, such as drains, are replicated to the other directors.
	sharesCommands bool

	// leftToOthers has the names of the elections whose problems another director reports.
	leftToOthers map[string]bool

	// unopposedSince says for each vrrp since when this director is a backup that nobody outranks.
	unopposedSince map[string]time.Time

	// presumed has the problems that this director, as a VRRP backup without share, assumes the master has reported.
	presumed map[problemID]presumption

	// joint follows the problems that only some directors may see.
	joint jointProblems
}

// isStandby reports whether another director leads the cluster.
func (resp *responsibility) isStandby() bool {
	return resp.elections.Leader.Location == leadership.Elsewhere
}

// whoReports returns which director reports a problem. Each director reports for itself, unless the problem is of a
// kind that all directors see alike, such as a server that is down.
// See [responsibility.trackerForJoint] for the exception.
func (resp *responsibility) whoReports(p problem.Problem) leadership.Result {
	if !p.Name.Kind().Shared {
		return leadership.Result{Location: leadership.Here, Basis: leadership.Alone}
	}
	if resp.isKnownOnlyHere(p) {
		// The VRRP master may not see this problem, so it cannot be left to the master.
		return resp.elections.Leader
	}
	return resp.electionFor(p)
}

// electionFor returns who is in charge of the subject of a problem.
func (resp *responsibility) electionFor(p problem.Problem) leadership.Result {
	// A problem has its addresses only as text, because it is also the form that releases save and publish as JSON. A
	// problem without a virtual server yields the zero key, which stands for the policy as a whole.
	key, _ := ipvs.ParseServiceKey(p.Service)
	return resp.elections.For(key)
}

// electionIn names the election that decides who resolves a problem in a tracker. It is empty for a director's own.
func (resp *responsibility) electionIn(t *tracker, p problem.Problem) string {
	if p.Name.Kind().Joint && t.origin.isCommon() {
		return resp.electionFor(p).Election
	}
	return resp.whoReports(p).Election
}

// isJoint reports whether the directors report a problem by the rules in assign_joint.go.
func (resp *responsibility) isJoint(p problem.Problem) bool {
	if !resp.sharesCommands || !p.Name.Kind().Joint {
		return false
	}
	isOwnCertificate := p.Name == problem.CertificateExpiring && p.Service == ""
	return !isOwnCertificate && !resp.isKnownOnlyHere(p) && resp.electionFor(p).Basis != leadership.Alone
}

// isKnownOnlyHere reports whether the other director of a pair cannot see a problem: it concerns a server on this
// director's loopback interface, or a drain that is not replicated.
func (resp *responsibility) isKnownOnlyHere(p problem.Problem) bool {
	isLocalDrain := p.Name == problem.RollStopped && !resp.sharesCommands
	return p.Machine().IsLoopback() || isLocalDrain
}

// isResponsibleFor reports whether this director must report a new problem. It must also do so if no director is known
// to be in charge, because a duplicate message is better than none.
func (resp *responsibility) isResponsibleFor(p problem.Problem) bool {
	return resp.reportsFor(resp.whoReports(p).Election)
}

func (resp *responsibility) reportsFor(election string) bool { return !resp.leftToOthers[election] }

// trackerFor returns the tracker of a report to which an open problem belongs, or nil if another director reports the
// problem. A problem stays in the tracker in which it was first reported, so that it is resolved with the same key.
func (resp *responsibility) trackerFor(r *report, p problem.Problem) *tracker {
	id := idOf(p.Key())
	switch {
	case p.Name.Kind().Joint:
		return resp.trackerForJoint(r, p)
	case !p.Name.Kind().Shared:
		return r.own
	case r.pair.wasReported(id):
		return r.pair
	case r.shared.wasReported(id):
		return r.shared
	case !resp.isResponsibleFor(p):
		return nil
	}
	if resp.whoReports(p).Basis == leadership.VRRP {
		return r.pair
	}
	return r.shared
}

// trackerForJoint is trackerFor for a kind that is [problem.Kind.Joint]. Releases up to 0.16.0 have reported such
// a problem as the director's own, which it then remains.
func (resp *responsibility) trackerForJoint(r *report, p problem.Problem) *tracker {
	id, inCharge := r.pair.origin.idOf(p), resp.electionFor(p)
	switch {
	case r.own.wasReported(idOf(p.Key())):
		return r.own
	case r.pair.wasReported(id):
		return r.pair
	case r.shared.wasReported(id):
		return r.shared
	case !resp.isJoint(p), resp.joint.overdue[id]:
		return r.own
	case !resp.reportsFor(inCharge.Election):
		return nil
	case inCharge.Basis == leadership.VRRP:
		return r.pair
	}
	return r.shared
}

func (resp *responsibility) priorities() priorities {
	own := priorities{}
	for _, master := range resp.elections.Masters() {
		own[master.Election] = priorityByLocation[master.Location]
	}
	return own
}

// updateReporters decides which elections are left to other directors, and reports whether that has changed. The peers
// are nil if nothing is shared.
func (resp *responsibility) updateReporters(ps *peers) (hasChanged bool) {
	left := map[string]bool{}
	unopposedSince := map[string]time.Time{}
	if ps != nil {
		left = ps.outranked()
	}
	if resp.isStandby() {
		left[resp.elections.Leader.Election] = true
	}
	for _, master := range resp.elections.Masters() {
		name := master.Election
		if left[name] || master.Location != leadership.Elsewhere {
			continue
		}
		// A master that has published no priority is disconnected or lacks the notifier, unless it has only just taken
		// over.
		unopposedSince[name] = cmp.Or(resp.unopposedSince[name], time.Now())
		if ps == nil || time.Since(unopposedSince[name]) < relayDelay {
			left[name] = true
		}
	}
	hasChanged = !maps.Equal(left, resp.leftToOthers)
	resp.leftToOthers, resp.unopposedSince = left, unopposedSince
	return hasChanged
}

// withoutOutdated returns a list in which the problems that any director has resolved since they began are undecided
// while the daemon starts. It starts with the saved states of its servers, and needs time to notice a missed recovery.
func (n *Notifier) withoutOutdated(list *model.ProblemList) *model.ProblemList {
	if n.peers == nil || list.Complete {
		return list
	}
	undecided := map[problem.Key]bool{}
	for _, p := range list.Open {
		hasCommonKey := p.Name.Kind().Shared || n.responsibility.isJoint(p)
		if hasCommonKey && n.peers.log.resolvedAfter(commonID(p.Key(), list.Policies), p.Since) {
			undecided[p.Key()] = true
		}
	}
	return withUndecided(list, undecided)
}

// reliefGrace is how long a backup stays relieved of an outage after it has become eligible again. Its list of problems
// lags behind, and share may need that long to reconnect over the repaired link.
const reliefGrace = 15 * time.Second

// withoutRelieved returns a list in which the outage of a virtual server is undecided if it is only this backup that
// cannot serve it. The leader of a cluster reports for all directors, so it leaves nothing out.
func (n *Notifier) withoutRelieved(list *model.ProblemList) *model.ProblemList {
	leader := n.responsibility.elections.Leader
	leadsCluster := leader.Basis == leadership.Cluster && leader.Location == leadership.Here
	if n.env.VIPs == nil || leadsCluster {
		return list
	}
	vips := n.env.VIPs()
	undecided, relievedAt := map[problem.Key]bool{}, map[problem.Key]time.Time{}
	for _, p := range list.Open {
		if p.Name != problem.ServiceAffected {
			continue
		}
		key, err := ipvs.ParseServiceKey(p.Service)
		if err != nil || !leadership.HasEligibleMaster(vips, key.Addr.Addr()) {
			continue
		}
		at := n.relievedAt[p.Key()]
		if leadership.IsRelieved(vips, key.Addr.Addr()) {
			at = time.Now()
		}
		if time.Since(at) < reliefGrace {
			undecided[p.Key()], relievedAt[p.Key()] = true, at
		}
	}
	n.relievedAt = relievedAt
	return withUndecided(list, undecided)
}
