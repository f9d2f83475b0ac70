package notify

import (
	"time"

	"luavs/engine/ha/leadership"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/ipvs"
)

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
