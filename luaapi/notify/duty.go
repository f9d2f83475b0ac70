package notify

import (
	"context"
	"net/netip"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/internal/charge"
)

// A duty decides which problems this director reports, and which it leaves to the leader of its cluster or to the
// master of its VRRP pair.
//
// The directors of a cluster share the record of what was reported, so a new leader continues where the last one
// stopped. The directors of a VRRP pair share no such record. A new master therefore reports the open problems again,
// with the same alert keys, and a director resolves whatever it has reported, even as a backup.
type duty struct {
	// elections says which director is currently the leader of the cluster, and the master for each virtual server.
	elections charge.Results

	// sharesCommands is true if operator commands, such as drains, are replicated to the other directors.
	sharesCommands bool

	// presumed has the problems that this director, as a VRRP backup, assumes the master has reported.
	presumed map[problemID]presumption
}

// A presumption is a problem that this director has seen as a backup, and that the master has probably reported. If the
// problem ends around a failover, the former master may never send the resolution, so the new master sends it.
type presumption struct {
	problem model.Problem

	// ended is when this director saw the problem end. It is zero while the problem is open or undecided.
	ended time.Time
}

// isStandby reports whether another director leads the cluster.
func (d *duty) isStandby() bool { return d.elections.Leader.Place == charge.Elsewhere }

// whoReports returns which director reports a problem. Each director reports for itself, unless the problem is of a
// kind that all directors see alike, such as a server that is down.
func (d *duty) whoReports(p model.Problem) charge.Answer {
	if !p.Name.Kind().Shared {
		return charge.Answer{Place: charge.Here, Basis: charge.Alone}
	}
	if d.isKnownOnlyHere(p) {
		// The VRRP master may not see this problem, so it cannot be left to the master.
		return d.elections.Leader
	}
	// A problem has its addresses only as text, because it is also the form that releases save and publish as JSON. A
	// problem without a virtual server yields the zero key, which stands for the policy as a whole.
	key, _ := ipvs.ParseServiceKey(p.Service)
	return d.elections.For(key)
}

// isKnownOnlyHere reports whether the other director of a pair cannot see a problem: it concerns a server on this
// director's loopback interface, or a drain that is not replicated.
func (d *duty) isKnownOnlyHere(p model.Problem) bool {
	// A problem without a real server yields the zero address, which is not a loopback address.
	server, _ := netip.ParseAddrPort(p.Addr)
	isLocalDrain := p.Name == model.ProblemRollStopped && !d.sharesCommands
	return server.Addr().IsLoopback() || isLocalDrain
}

// isResponsibleFor reports whether this director must report a new problem. It must also do so if no director is known
// to be in charge, because a duplicate message is better than none.
func (d *duty) isResponsibleFor(p model.Problem) bool {
	return d.whoReports(p).Place != charge.Elsewhere
}

// ledgerFor returns the ledger of a report to which an open problem belongs, or nil if another director reports the
// problem. A problem stays in the ledger in which it was first reported, so that it is resolved with the same key.
func (d *duty) ledgerFor(r *report, p model.Problem) *ledger {
	id := idOf(p.Key())
	switch {
	case !p.Name.Kind().Shared:
		return r.own
	case r.pair.wasReported(id):
		return r.pair
	case r.shared.wasReported(id):
		return r.shared
	case !d.isResponsibleFor(p):
		return nil
	}
	if d.whoReports(p).Basis == charge.VRRP {
		return r.pair
	}
	return r.shared
}

// updatePresumed tracks the problems that this director leaves to the master. It forgets a problem that has been over
// for longer than masterDelay, by which time the master has resolved it.
func (d *duty) updatePresumed(covered []model.Problem, list *model.ProblemList, masterDelay time.Duration) {
	if d.presumed == nil {
		d.presumed = map[problemID]presumption{}
	}
	open := map[problemID]bool{}
	for _, p := range covered {
		id := idOf(p.Key())
		open[id] = true
		reporter := d.whoReports(p)
		if reporter.Place == charge.Elsewhere && reporter.Basis == charge.VRRP {
			d.presumed[id] = presumption{problem: p}
		}
	}

	for id, presumed := range d.presumed {
		p := presumed.problem
		mayPersist := open[id] || list.Undecided[p.Key()] || list.Starting[p.Service]
		masterHasResolved := time.Since(presumed.ended) > masterDelay && !d.isResponsibleFor(p)
		switch {
		case mayPersist:
			d.presumed[id] = presumption{problem: p}
		case presumed.ended.IsZero():
			d.presumed[id] = presumption{problem: p, ended: time.Now()}
		case masterHasResolved:
			delete(d.presumed, id)
		}
	}
}

// hasInherited reports whether this director has become responsible for a problem that it had left to the master.
func (d *duty) hasInherited() bool {
	for _, known := range d.presumed {
		if d.isResponsibleFor(known.problem) {
			return true
		}
	}
	return false
}

// inherit takes over the former master's problems that have ended. It enters them in the report as already reported, so
// that the report resolves them. Open problems need no such entry, because the report treats them as new.
func (d *duty) inherit(r *report) {
	for id, presumed := range d.presumed {
		// A problem that is on record as reported will be resolved in the normal way.
		if r.pair.wasReported(id) || r.shared.wasReported(id) {
			delete(d.presumed, id)
			continue
		}
		if presumed.ended.IsZero() || !d.isResponsibleFor(presumed.problem) {
			continue
		}
		a := r.pair.origin.alertFor(presumed.problem)
		a.Summary = r.summaryOf(presumed.problem)
		r.pair.before[id] = reportedProblem{alert: a}
		delete(d.presumed, id)
	}
}

// updateDuty finds out which director is in charge now, and schedules a report if this one has taken over.
func (n *Notifier) updateDuty(ctx context.Context, list *model.ProblemList) {
	d := &n.duty
	wasStandby := d.isStandby()
	d.elections = charge.Ask(ctx, n.host, n.ID())
	d.sharesCommands = n.isShared()
	if charge.IsCluster(n.host) {
		// Another leader may have changed the shared record, so the next report must load it again.
		n.reportedShared = nil
	}

	covered := n.coverage.covered(list.Open, n.host.Name)
	// The master runs the same notifier, so this is the longest that it waits before it sends a resolution.
	masterDelay := maxGatherPeriods*n.gatherPeriod + n.minInterval
	d.updatePresumed(covered, list, masterDelay)

	becameLeader := wasStandby && !d.isStandby()
	if becameLeader || d.hasInherited() {
		n.startGathering()
	}
}
