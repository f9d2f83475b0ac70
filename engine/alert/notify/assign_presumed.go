package notify

import (
	"time"

	"luavs/engine/ha/leadership"
	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// The directors of a VRRP pair without share cannot tell each other what they have delivered. A new master therefore
// reports the open problems again, with the same alert keys, and a director resolves whatever it has reported.

// A presumption is a problem that this director has seen as a backup, and that the master has probably reported. If the
// problem ends around a failover, the former master may never send the resolution, so the new master sends it.
type presumption struct {
	problem problem.Problem

	// ended is when this director saw the problem end. It is zero while the problem is open or undecided.
	ended time.Time

	// hasReturned is true if the problem has ended and begun again, even if that happened between two runs.
	hasReturned bool
}

// updatePresumed tracks the problems that this director leaves to the master. It forgets a problem that has been over
// for longer than masterDelay, by which time the master has resolved it.
func (resp *responsibility) updatePresumed(covered []problem.Problem, list *model.ProblemList, masterDelay time.Duration) {
	if resp.presumed == nil {
		resp.presumed = map[problemID]presumption{}
	}
	openSince := map[problemID]time.Time{}
	for _, p := range covered {
		id := idOf(p.Key())
		openSince[id] = p.Since
		reporter := resp.whoReports(p)
		if reporter.Location == leadership.Elsewhere && reporter.Basis == leadership.VRRP {
			resp.presumed[id] = presumption{problem: p}
		}
	}

	for id, presumed := range resp.presumed {
		p := presumed.problem
		masterHasResolved := time.Since(presumed.ended) > masterDelay && !resp.isResponsibleFor(p)
		since, isOpen := openSince[id]
		switch {
		case isOpen:
			resp.presumed[id] = presumption{problem: p, hasReturned: since.After(p.Since)}
		case mayPersist(p, list):
			resp.presumed[id] = presumption{problem: p}
		case presumed.ended.IsZero():
			resp.presumed[id] = presumption{problem: p, ended: time.Now()}
		case masterHasResolved:
			delete(resp.presumed, id)
		}
	}
}

// inherit enters the former master's problems in a report as unconfirmed, so that it repeats or resolves them. Each
// becomes unconfirmed again when it ends, because the former master may then resolve it too.
func (resp *responsibility) inherit(r *report) {
	for id, presumed := range resp.presumed {
		if r.shared.wasReported(id) {
			delete(resp.presumed, id)
			continue
		}
		isOnRecord := r.pair.wasReported(id)
		if !isOnRecord && !resp.isResponsibleFor(presumed.problem) {
			continue
		}
		inherited := r.pair.before[id]
		if !isOnRecord {
			inherited = reportedProblem{Alert: r.pair.origin.alertFor(presumed.problem), Unconfirmed: true}
			inherited.Summary = r.summaryOf(presumed.problem)
		}
		if presumed.hasReturned || !presumed.ended.IsZero() {
			inherited.Unconfirmed = true
			delete(resp.presumed, id)
		}
		r.pair.before[id] = inherited
	}
}
