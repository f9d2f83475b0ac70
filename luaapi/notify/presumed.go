package notify

import (
	"time"

	"luavs/engine/model"
	"luavs/luaapi/internal/leadership"
)

// The directors of a VRRP pair without share cannot tell each other what they have delivered. A new master therefore
// reports the open problems again, with the same alert keys, and a director resolves whatever it has reported.

// A presumption is a problem that this director has seen as a backup, and that the master has probably reported. If the
// problem ends around a failover, the former master may never send the resolution, so the new master sends it.
type presumption struct {
	problem model.Problem

	// ended is when this director saw the problem end. It is zero while the problem is open or undecided.
	ended time.Time
}

// updatePresumed tracks the problems that this director leaves to the master. It forgets a problem that has been over
// for longer than masterDelay, by which time the master has resolved it.
func (resp *responsibility) updatePresumed(covered []model.Problem, list *model.ProblemList, masterDelay time.Duration) {
	if resp.presumed == nil {
		resp.presumed = map[problemID]presumption{}
	}
	open := map[problemID]bool{}
	for _, p := range covered {
		id := idOf(p.Key())
		open[id] = true
		reporter := resp.whoReports(p)
		if reporter.Location == leadership.Elsewhere && reporter.Basis == leadership.VRRP {
			resp.presumed[id] = presumption{problem: p}
		}
	}

	for id, presumed := range resp.presumed {
		p := presumed.problem
		masterHasResolved := time.Since(presumed.ended) > masterDelay && !resp.isResponsibleFor(p)
		switch {
		case open[id], mayPersist(p, list):
			resp.presumed[id] = presumption{problem: p}
		case presumed.ended.IsZero():
			resp.presumed[id] = presumption{problem: p, ended: time.Now()}
		case masterHasResolved:
			delete(resp.presumed, id)
		}
	}
}

// inherit takes over the former master's problems that have ended. It enters them in the report as already reported, so
// that the report resolves them. Open problems need no such entry, because the report treats them as new.
func (resp *responsibility) inherit(r *report) {
	for id, presumed := range resp.presumed {
		// A problem that is on record as reported will be resolved in the normal way.
		if r.pair.wasReported(id) || r.shared.wasReported(id) {
			delete(resp.presumed, id)
			continue
		}
		if presumed.ended.IsZero() || !resp.isResponsibleFor(presumed.problem) {
			continue
		}
		a := r.pair.origin.alertFor(presumed.problem)
		a.Summary = r.summaryOf(presumed.problem)
		r.pair.before[id] = reportedProblem{alert: a}
		r.hasInherited = true
		delete(resp.presumed, id)
	}
}
