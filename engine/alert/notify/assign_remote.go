package notify

import (
	"cmp"
	"slices"
	"time"

	"luavs/engine/ha/leadership"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
)

// unreportedDelay is how long a problem must have gone unreported. With the default gather period, it is then sent after
// about 30 seconds.
const unreportedDelay = 20 * time.Second

// maxUnreported limits the problems that a director publishes, because they share one write with its relay requests.
const maxUnreported = 100

// remoteProblems covers for a director in charge that does not see a problem, because it has another route or an older
// policy. The others publish what has gone unreported, and the one in charge adopts it as a problem of its own.
type remoteProblems struct {
	// unreportedSince has the open problems that this director leaves to another, and that are not in the notification
	// log.
	unreportedSince map[problem.Key]time.Time

	// adopted has the problems that this director knows only from others, until they are resolved.
	adopted map[problemID]bool
}

// withRemoteProblems publishes the unreported problems of this director, and adds those of the others to a list.
func (n *Notifier) withRemoteProblems(list *model.ProblemList) *model.ProblemList {
	if n.peers == nil {
		return list
	}
	left := slices.DeleteFunc(n.coverage.covered(list.Open, n.env.Policy, list.Notified), n.responsibility.staysLocal)
	n.remoteProblems.publish(n.peers, left, list)

	adopted := slices.DeleteFunc(n.peers.unreportedProblems(), func(p problem.Problem) bool {
		isKnownHere := list.Undecided[p.Key()] || hasProblem(list.Open, p.Key())
		return isKnownHere || !n.responsibility.isResponsibleFor(p)
	})
	for i, p := range adopted {
		// The other director may keep its files in another directory.
		adopted[i].Policy = n.env.Policy
		n.remoteProblems.adopted[idOf(p.Key())] = true
	}
	extended := *list
	extended.Open = append(slices.Clip(list.Open), adopted...)
	return &extended
}

func hasProblem(all []problem.Problem, key problem.Key) bool {
	return slices.ContainsFunc(all, func(p problem.Problem) bool { return p.Key() == key })
}

// staysLocal reports whether a problem is not published even if it goes unreported. That includes the critical problems
// of a VRRP backup, which has no clients that they could affect.
func (resp *responsibility) staysLocal(p problem.Problem) bool {
	affectsNobody := p.Severity == problem.Critical && resp.whoReports(p).Basis == leadership.VRRP
	return affectsNobody || p.Service == "" || resp.isResponsibleFor(p)
}

// publish adds the problems that have gone unreported to this director's state. Each stays unchanged until it ends.
func (rp *remoteProblems) publish(ps *peers, left []problem.Problem, list *model.ProblemList) {
	next := ps.states.own()
	next.Unreported = slices.DeleteFunc(slices.Clone(next.Unreported), func(p problem.Problem) bool {
		return !mayPersist(p, list) && !hasProblem(left, p.Key())
	})

	reported := ps.log.openIn(ps.file)
	unreportedSince := map[problem.Key]time.Time{}
	for _, p := range left {
		if len(next.Unreported) == maxUnreported {
			break
		}
		key := p.Key()
		if reported[idOf(key)] || hasProblem(next.Unreported, key) {
			continue
		}
		unreportedSince[key] = cmp.Or(rp.unreportedSince[key], time.Now())
		if time.Since(unreportedSince[key]) >= unreportedDelay {
			p.Evidence = textfmt.Printable(p.Evidence, maxShortSummary) + " (seen by " + ps.group.Name + ")"
			next.Unreported = append(next.Unreported, p)
		}
	}
	rp.unreportedSince = unreportedSince
	ps.states.publish(next)
}

// forgetResolved drops the adopted problems that a delivered report no longer has.
func (rp *remoteProblems) forgetResolved(r *report) {
	for id := range rp.adopted {
		if !r.shared.staysReported(id) && !r.pair.staysReported(id) {
			delete(rp.adopted, id)
		}
	}
}

func (ps *peers) unreportedProblems() (all []problem.Problem) {
	for _, name := range ps.responsive() {
		all = append(all, ps.states.values[name].Unreported...)
	}
	return all
}
