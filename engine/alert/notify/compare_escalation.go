package notify

import (
	"cmp"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// One problem, service-affected, stands both for a lost quorum while healthy servers serve, and for clients that fail.
// A pager merges alerts with the same key, so it would not ring at the step from the first to the second. That step
// therefore opens a second alert, the escalation, which lasts while the clients fail. So does the step from failing
// open to having no server that responds.

// escalationPart is the [problem.Problem.Part] of an escalation. It determines the alert's key, so it must never change.
const escalationPart = "escalation"

// isOutage reports whether a problem says that the clients of a virtual server fail.
func isOutage(p problem.Problem) bool { return p.Name == problem.ServiceAffected && !p.BelowQuorum }

func outageStart(outage problem.Problem) time.Time { return cmp.Or(outage.WorsenedAt, outage.Since) }

func escalationOf(outage problem.Problem) problem.Problem {
	outage.Since = outageStart(outage)
	return outage.About(escalationPart)
}

// idsOf returns the IDs of all alerts that an open problem keeps open.
func idsOf(p problem.Problem) []problemID {
	if isOutage(p) {
		return []problemID{idOf(p.Key()), idOf(escalationOf(p).Key())}
	}
	return []problemID{idOf(p.Key())}
}

// needsEscalation reports whether a problem is an outage whose own alert was open while clients may have been served.
func (t *tracker) needsEscalation(p problem.Problem) bool {
	if !isOutage(p) {
		return false
	}
	reported := t.before[idOf(p.Key())]
	hasStoppedFailingOpen := reported.WasFailingOpen && !p.FailingOpen
	return reported.WasBelowQuorum || hasStoppedFailingOpen || t.wasReported(idOf(escalationOf(p).Key()))
}

// likelyEscalations returns those that another director has probably sent, since it had time to report the lost quorum.
func likelyEscalations(covered []problem.Problem, urgentAge time.Duration) (all []problem.Problem) {
	for _, p := range covered {
		if isOutage(p) && outageStart(p).Sub(p.Since) >= urgentAge {
			all = append(all, escalationOf(p))
		}
	}
	return all
}

// withoutIgnoredQuorums returns the list as a notifier sees it that ignores [belowQuorum]: service-affected then begins
// and ends with the failure of the clients. For any other notifier, it returns the list itself.
func (c *Coverage) withoutIgnoredQuorums(list *model.ProblemList) *model.ProblemList {
	if !c.ignores(belowQuorum) {
		return list
	}
	narrowed := *list
	narrowed.Open = nil
	for _, p := range list.Open {
		if !p.BelowQuorum {
			p.Since = outageStart(p)
			narrowed.Open = append(narrowed.Open, p)
		}
	}
	return &narrowed
}
