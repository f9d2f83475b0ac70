package notify

import (
	"maps"
	"slices"
	"time"

	"luavs/engine/ha/leadership"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/ipvs"
)

// withoutNoise returns a list in which the outage of a server is undecided while the server flaps. The notifier
// neither reports nor resolves an undecided problem. The given list is not modified.
func (c *Coverage) withoutNoise(list *model.ProblemList) *model.ProblemList {
	// Flapping is only a warning, so it cannot stand for the failure of a critical monitor.
	isCritical := map[problem.Key]bool{}
	for _, p := range list.Open {
		if p.Severity == problem.Critical {
			isCritical[p.Key()] = true
		}
	}
	undecided := map[problem.Key]bool{}
	for _, p := range list.Open {
		outage := p.Key()
		outage.Name = problem.ServerDown
		isReportedAsFlapping := p.Name == problem.ServerFlapping && c.wants(p) && !isCritical[outage]
		if isReportedAsFlapping {
			undecided[outage] = true
		}
	}
	return withUndecided(list, undecided)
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

// withUndecided returns a list in which some problems are undecided instead of open. It takes over the map.
func withUndecided(list *model.ProblemList, undecided map[problem.Key]bool) *model.ProblemList {
	if len(undecided) == 0 {
		return list
	}

	quiet := *list
	quiet.Open = slices.DeleteFunc(slices.Clone(list.Open), func(p problem.Problem) bool { return undecided[p.Key()] })
	maps.Copy(undecided, list.Undecided)
	quiet.Undecided = undecided
	return &quiet
}

// mayPersist reports whether it is too early to say that a problem is over, although a list does not have it as open.
func mayPersist(p problem.Problem, list *model.ProblemList) bool {
	return list.Undecided[p.Key()] || list.Starting[p.Service]
}
