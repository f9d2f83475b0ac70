package notify

import (
	"context"
	"net/netip"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/internal/charge"
)

// A duty decides which problems a notifier on this director reports.
//
// The directors of a cluster share the record of what was reported, so a new leader continues where the last one
// stopped. Those of a VRRP pair do not. A new master therefore reports the open problems again, with the same keys, and
// a director resolves whatever it has reported, even as a backup.
type duty struct {
	results        charge.Results
	sharesCommands bool
	presumed       map[problemID]presumption
}

// A presumption is a problem that this director has seen as a backup, and that the master has probably reported. If it
// ends around a failover, the former master may never resolve it, so the new one does.
type presumption struct {
	problem model.Problem
	ended   time.Time // zero while it is open or undecided
}

// isStandby reports whether another director leads the cluster.
func (d *duty) isStandby() bool { return d.results.Leader.Place == charge.Elsewhere }

// whoReports returns which director reports a problem.
func (d *duty) whoReports(p model.Problem) charge.Answer {
	switch {
	case !p.Name.Kind().Shared:
		return charge.Answer{}
	case d.isKnownOnlyHere(p):
		return d.results.Leader
	}
	key, _ := ipvs.ParseServiceKey(p.Service) // the engine has formatted it
	return d.results.For(key)
}

// isKnownOnlyHere reports whether the other director of a pair cannot see a problem: it concerns a server on this
// director's loopback interface, or a drain that is not replicated.
func (d *duty) isKnownOnlyHere(p model.Problem) bool {
	server, _ := netip.ParseAddrPort(p.Addr) // a problem of a virtual server has none
	return server.Addr().IsLoopback() || p.Name == model.ProblemRollStopped && !d.sharesCommands
}

// reports reports whether it is up to this director to report a new problem.
func (d *duty) reports(p model.Problem) bool { return d.whoReports(p).Place != charge.Elsewhere }

// bookOf returns the book of a report to which an open problem belongs, or nil if another director reports it. A problem
// stays in the book in which it was reported, so that it is resolved with the same key.
func (d *duty) bookOf(r *report, p model.Problem) *book {
	id := idOf(p.Key())
	switch {
	case !p.Name.Kind().Shared:
		return r.own
	case r.pair.hasTold(id):
		return r.pair
	case r.shared.hasTold(id):
		return r.shared
	case !d.reports(p):
		return nil
	case d.whoReports(p).Basis == charge.VRRP:
		return r.pair
	}
	return r.shared
}

// presume follows the problems that are left to the master. It forgets one that has been over for longer than the
// master needs to say so.
func (d *duty) presume(covered []model.Problem, list *model.ProblemList, masterNeeds time.Duration) {
	if d.presumed == nil {
		d.presumed = map[problemID]presumption{}
	}
	open := map[problemID]bool{}
	for _, p := range covered {
		id := idOf(p.Key())
		open[id] = true
		if who := d.whoReports(p); who.Place == charge.Elsewhere && who.Basis == charge.VRRP {
			d.presumed[id] = presumption{problem: p}
		}
	}
	for id, known := range d.presumed {
		lasts := open[id] || list.Undecided[known.problem.Key()] || list.Starting[known.problem.Service]
		switch {
		case lasts:
			d.presumed[id] = presumption{problem: known.problem}
		case known.ended.IsZero():
			d.presumed[id] = presumption{problem: known.problem, ended: time.Now()}
		case time.Since(known.ended) > masterNeeds && !d.reports(known.problem):
			delete(d.presumed, id)
		}
	}
}

// hasInherited reports whether a problem that was left to the master is now up to this director.
func (d *duty) hasInherited() bool {
	for _, known := range d.presumed {
		if d.reports(known.problem) {
			return true
		}
	}
	return false
}

// inherit enters the former master's problems that have ended as reported, so that a report resolves them. The open ones
// are news to it anyway.
func (d *duty) inherit(r *report) {
	for id, known := range d.presumed {
		switch {
		case r.pair.hasTold(id), r.shared.hasTold(id):
			delete(d.presumed, id)
		case !known.ended.IsZero() && d.reports(known.problem):
			a := r.pair.from.identify(alertOf(known.problem), id)
			a.Summary = r.summaryOf(known.problem)
			r.pair.told[id] = toldProblem{alert: a}
			delete(d.presumed, id)
		}
	}
}

// reviewDuty finds out who is in charge now, and makes a report due if this director has taken over.
func (n *Notifier) reviewDuty(ctx context.Context, list *model.ProblemList) {
	d := &n.duty
	wasStandby := d.isStandby()
	d.results, d.sharesCommands = charge.Ask(ctx, n.host, n.job()), n.isShared()
	if charge.IsCluster(n.host) {
		n.toldShared = nil // another leader may have changed it
	}
	d.presume(n.coverage.covered(list.Open, n.host.Name), list, maxGathers*n.gather+n.pause)
	if wasStandby && !d.isStandby() || d.hasInherited() {
		n.Observe(model.EventChange)
	}
}
