package forecast

import (
	"cmp"
	"fmt"
	"math"
	"net/netip"
	"time"

	"luavs/engine/control/operator"
	"luavs/engine/control/request"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/engine/rotation"
	"luavs/engine/rotation/drain"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

// A Supposition is a virtual server as a command would leave it. It has copies of the servers, so that the real
// decision and the real rules of rotation can run on it without changing anything.
type Supposition struct {
	command operator.Command
	service Service
	now     time.Time

	// servers has the copies, and facts, view and failOpen are made of them.
	servers  map[netip.AddrPort]*server.Server
	facts    rotation.Service
	view     *model.ServiceView
	failOpen rotation.FailOpen

	// takenOut has the targets that are drained or in maintenance afterwards.
	takenOut  map[netip.AddrPort]bool
	displaced []displacement
	warnings  []effect

	// leavesTooFew is true if the command takes the last healthy server or the quorum, and isAtRisk if no client may be
	// served afterwards.
	leavesTooFew, isAtRisk bool

	// awaitsChecks is true if results of checks that are still to come decide who gets the clients.
	awaitsChecks bool
}

// A displacement is an earlier command for a server, which the supposed one ends or replaces.
type displacement struct {
	what, server      string
	by                string
	owner             model.Owner
	expires, deadline time.Time
	isReplaced        bool
}

// Suppose applies a command to copies of its targets in one service, and must run in their loop. The warning tooFew is
// empty unless the command takes the last healthy server or the quorum.
func Suppose(c operator.Command, s Service, targets []operator.Target, tooFew string) *Supposition {
	p := &Supposition{
		command: c, service: s, now: time.Now(), facts: s.Facts, leavesTooFew: tooFew != "",
		servers: map[netip.AddrPort]*server.Server{}, takenOut: map[netip.AddrPort]bool{},
	}
	if p.leavesTooFew {
		p.warn(tooFew)
	}
	for _, t := range targets {
		if t.Address == override.AllServers {
			p.changeAll(c)
		} else {
			p.change(c, t)
		}
	}

	p.facts.Now = p.now
	p.facts.Servers = nil
	p.facts.Find = p.find
	p.view = new(*s.View)
	p.view.Servers, p.view.Index = nil, &model.Index{}
	for _, listed := range p.facts.Roster.Listed() {
		srv := p.find(listed.Addr())
		p.facts.Servers = append(p.facts.Servers, srv)
		p.view.Servers = append(p.view.Servers, srv.View(p.facts.Actual))
		// A doubted server counts as up only while it is needed, which takes several decisions to find out.
		p.awaitsChecks = p.awaitsChecks || srv.Doubt() != ""
	}
	p.awaitsChecks = p.awaitsChecks || !p.facts.Settled || p.facts.Roster.HasOutgoing()
	p.view.InheritsQuorum = s.BeforeStart.ConfirmsQuorum(p.view)
	p.failOpen = p.facts.FailOpen()
	return p
}

func (p *Supposition) compare(other *Supposition) int {
	a, b := p.facts.Decl, other.facts.Decl
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Spec.ServiceKey.String(), b.Spec.ServiceKey.String()))
}

// find returns the listed server at an address as it would be, or nil.
func (p *Supposition) find(addr netip.AddrPort) *server.Server {
	listed := p.facts.Roster.FindListed(addr)
	if listed == nil {
		return nil
	}
	return cmp.Or(p.servers[addr], listed)
}

// changeAll applies a close or a reopen.
func (p *Supposition) changeAll(c operator.Command) {
	change := func(all model.AdminStateSet) model.AdminStateSet {
		if c.Do == request.DoClose {
			return all.With(p.service.Commands.ContinuingClosure(c.Closure(p.now)))
		}
		return all.Without(func(owner model.Owner) bool { return owner.Kind() == model.OwnerClosure })
	}
	closures := p.service.Commands.Closures()
	p.displaceAdminStates("all servers", closures, change(closures), model.OwnerClosure)
	for _, srv := range p.facts.Roster.All() {
		p.set(srv, change(p.service.AdminStates(srv.Addr())), p.service.Commands.Force(srv.Addr()))
	}
}

// change applies a command to one server, which may be absent.
func (p *Supposition) change(c operator.Command, t operator.Target) {
	s, addr := p.service, t.Address
	before, force := s.AdminStates(addr), s.Commands.Force(addr)
	after := before
	var rewritten model.Owner
	switch {
	case c.TakesOut():
		m := before.Continuing(c.AdminStateOn(before, p.now), p.now)
		after, rewritten = before.With(m), m.Owner
	case c.Do == request.DoResume:
		after = s.Resumed(addr, c.Resumed)
		if c.EndsForce(t) {
			force = nil
		}
	case c.Do == request.DoForce:
		force = &override.Record{Override: c.Force(t)}
	}
	p.displaceAdminStates(t.Server, before, after, rewritten)
	if srv := p.facts.Roster.Find(addr); srv != nil {
		p.set(srv, after, force)
	}

	p.warn(c.AdminStateWarnings(p.facts.Roster.FindListed(addr), t, before, after)...)
	switch c.Do {
	case request.DoForce:
		p.warn(operator.ForceWarnings(p.servers[addr], t)...)
	case request.DoWeight:
		p.setWeight(t, c.WeightFor(s.DeclaredWeight(addr)))
	}
}

func (p *Supposition) setWeight(t operator.Target, weight int) {
	if old := p.service.Commands.Get(override.Key{Server: t.Address, Setting: override.Weight}); old != nil {
		p.displaceRecord(t.Server, fmt.Sprint("weight ", old.Weight), old, true)
	}
	if srv := p.servers[t.Address]; srv != nil {
		srv.SetZeroedByOperator(weight == 0)
		srv.SetWeight(weight, p.now)
	}
}

// set makes the copy of a server. Any admin state ends a force.
func (p *Supposition) set(srv *server.Server, all model.AdminStateSet, force *override.Record) {
	if len(all) > 0 {
		force = nil
		p.takenOut[srv.Addr()] = true
	}
	if old := p.service.Commands.Force(srv.Addr()); old != nil && old != force {
		p.displaceRecord(srv.Name(), "force", old, force != nil)
	}
	p.servers[srv.Addr()] = srv.Supposing(all, force, p.now)
}

// displaceAdminStates counts that of the rewritten owner even if it stays the same, so that the duration or the reason
// that an operator is typing does not change the fingerprint.
func (p *Supposition) displaceAdminStates(server string, before, after model.AdminStateSet, rewritten model.Owner) {
	for _, old := range before {
		remains := after.Of(old.Owner).Kind != ""
		if !remains || old.Owner == rewritten {
			what := override.Describe(model.AdminStateSet{old})
			p.displaced = append(p.displaced, displacement{what, server, old.By, old.Owner, old.Expires, old.Until, remains})
		}
	}
}

func (p *Supposition) displaceRecord(server, setting string, old *override.Record, isReplaced bool) {
	what := override.DescribeCommand(setting, old.By, old.Why)
	p.displaced = append(p.displaced, displacement{what, server, old.By, old.Owner, old.Expires(), old.Until(), isReplaced})
}

// decide returns the decision that would follow. It returns nil if the policy function may have state or side effects,
// or fails. It must not run in the loop, which never waits for Lua.
func (p *Supposition) decide() *model.Decision {
	if p.service.Policy == nil {
		return nil
	}
	d, err := p.failOpen.Decide(p.view, p.service.Policy)
	if err != nil {
		return nil
	}
	return &d
}

// neverCut is the time to finish of connections that have no deadline.
const neverCut time.Duration = math.MaxInt64

// timeToFinish returns how long the connections of a destination that leaves the rotation could last at most.
func (p *Supposition) timeToFinish(d rotation.Departure) time.Duration {
	addr := d.Destination.Addr
	removal, endBy := p.service.DrainTerms(addr, cmp.Or(p.servers[addr], p.facts.Roster.Find(addr)), p.now)
	until, whyImmediately := removal.Deadline(p.now)
	until = schedule.Earliest(until, endBy)
	drains := d.MayDrain && whyImmediately == ""
	switch {
	case drains && until.IsZero():
		return neverCut
	case drains:
		return until.Sub(p.now)
	case d.GraceCause == drain.NoCause:
		return 0
	case p.facts.Grace(addr) == drain.ShortGrace:
		return drain.GraceTime
	}
	return neverCut
}

// departures adds the targets that are taken out to the departures of a decision. One that is draining already is not
// among those, but may get another deadline.
func (p *Supposition) departures(decided []rotation.Departure) map[netip.AddrPort]rotation.Departure {
	all := map[netip.AddrPort]rotation.Departure{}
	for _, d := range decided {
		all[d.Destination.Addr] = d
	}
	for addr := range p.takenOut {
		all[addr] = rotation.Departure{Destination: ipvs.Destination{Addr: addr}, MayDrain: true}
	}
	return all
}
