package notify

import (
	"context"
	"maps"
	"slices"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// inhibit is the stage that leaves out the problems which would only be noise. Most of them become undecided, which
// means that the notifier neither reports nor resolves them. The given list is not modified.
func (n *Notifier) inhibit(ctx context.Context, list *model.ProblemList) *model.ProblemList {
	list = n.coverage.withoutFlapping(list)
	list = n.withoutStarting(ctx, list)
	list = n.withoutConsequences(list)
	return n.coverage.withoutIgnoredQuorums(list)
}

// withoutFlapping returns a list in which the outage of a server is undecided while the server flaps.
func (c *Coverage) withoutFlapping(list *model.ProblemList) *model.ProblemList {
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
