package control

import (
	"cmp"
	"context"
	"math"
	"net/netip"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/engine/rotation"
	"luavs/engine/rotation/drain"
	"luavs/ipvs"
)

// A supposition is a virtual server as a command would leave it. It has copies of the servers, so that the real
// decision and the real rules of rotation can run on it without changing anything.
type supposition struct {
	loop    *policyLoop
	service *service
	now     time.Time

	// servers has the copies, and facts, view and failOpen are made of them.
	servers  map[netip.AddrPort]*server.Server
	facts    rotation.Service
	view     *model.ServiceView
	failOpen rotation.FailOpen

	// takenOut has the targets that are drained or in maintenance afterwards.
	takenOut map[netip.AddrPort]bool
	warnings []effect
	isAtRisk bool

	// returnsServers is true for a resume and a reopen.
	returnsServers bool

	// awaitsChecks is true if results of checks that are still to come decide who gets the clients.
	awaitsChecks bool
}

// newSupposition applies a command to copies of its targets, which are all in one service. It must run in their loop.
func newSupposition(c command, targets []commandTarget, left capacity) *supposition {
	first := targets[0]
	s := first.loop.services.declared[first.key.service]
	p := &supposition{
		loop: first.loop, service: s, now: time.Now(),
		servers: map[netip.AddrPort]*server.Server{}, takenOut: map[netip.AddrPort]bool{},
		returnsServers: c.Do == request.DoResume || c.Do == request.DoReopen,
	}
	tooFew := left.warning(first.serviceLabel())
	p.isAtRisk = tooFew != "" || c.Do == request.DoClose
	if tooFew != "" {
		p.warn(tooFew, tooFew)
	}
	for _, t := range targets {
		if t.key.addr == override.AllServers {
			p.changeAll(c)
		} else {
			p.change(c, t)
		}
	}

	p.facts = s.facts()
	p.facts.Now = p.now
	p.facts.Servers = nil
	p.facts.Find = p.find
	p.view = new(*s.decisionView())
	p.view.Servers, p.view.Index = nil, &model.Index{}
	for _, listed := range s.roster.Listed() {
		srv := p.find(listed.Addr())
		p.facts.Servers = append(p.facts.Servers, srv)
		p.view.Servers = append(p.view.Servers, srv.View(s.actual))
		// A doubted server counts as up only while it is needed, which takes several decisions to find out.
		p.awaitsChecks = p.awaitsChecks || srv.Doubt() != ""
	}
	p.awaitsChecks = p.awaitsChecks || !s.isSettled() || s.roster.HasOutgoing()
	p.view.InheritsQuorum = s.beforeStart.ConfirmsQuorum(p.view)
	p.failOpen = p.facts.FailOpen()
	return p
}

func (p *supposition) compare(other *supposition) int {
	a, b := p.facts.Decl, other.facts.Decl
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Spec.ServiceKey.String(), b.Spec.ServiceKey.String()))
}

// find returns the listed server at an address as it would be, or nil.
func (p *supposition) find(addr netip.AddrPort) *server.Server {
	listed := p.service.server(addr)
	if listed == nil {
		return nil
	}
	return cmp.Or(p.servers[addr], listed)
}

// changeAll applies a close or a reopen.
func (p *supposition) changeAll(c command) {
	isClosure := func(owner model.Owner) bool { return owner.Kind() == model.OwnerClosure }
	closure := p.service.continuingClosure(c.closure(p.now))
	for _, srv := range p.service.roster.All() {
		before := p.service.allAdminStates(srv.Addr())
		after := before.Without(isClosure)
		if c.Do == request.DoClose {
			after = before.With(closure)
		}
		p.set(srv, after, p.service.commands.Force(srv.Addr()))
	}
}

// change applies a command to one server, which may be absent.
func (p *supposition) change(c command, t commandTarget) {
	before := p.service.allAdminStates(t.key.addr)
	after := before
	var force *override.Record
	switch {
	case c.TakesOut():
		after = before.With(continuing(before, c.adminState(p.now)))
	case c.Do == request.DoResume:
		after = c.resumed(before)
	case c.Do == request.DoForce:
		force = &override.Record{Override: c.force(t)}
	}
	if srv := p.service.roster.Find(t.key.addr); srv != nil {
		p.set(srv, after, force)
	}

	// Such a warning can end with a time that remains, so the admin states stand for it.
	for _, warning := range c.adminStateWarnings(p.service, t, before, after) {
		p.warn(warning, t.Addr+override.Describe(before))
	}
	if force != nil {
		for _, warning := range forceWarnings(p.servers[t.key.addr], t) {
			p.warn(warning, warning)
		}
	}
}

// set makes the copy of a server. Any admin state ends a force.
func (p *supposition) set(srv *server.Server, all model.AdminStateSet, force *override.Record) {
	if len(all) > 0 {
		force = nil
		p.takenOut[srv.Addr()] = true
	}
	p.servers[srv.Addr()] = srv.Supposing(all.InEffect(), force, p.now)
}

// decide returns the decision that would follow. It returns nil if the policy function may have state or side effects,
// or fails. It must not run in the loop, which never waits for Lua.
func (p *supposition) decide(ctx context.Context) *model.Decision {
	decl := p.facts.Decl
	policy := func(v *model.ServiceView) (model.Decision, error) { return selectUp(v), nil }
	if decl.Decider != nil {
		if !decl.DeciderTraits.IsPure {
			return nil
		}
		policy = policyOf(ctx, decl.Decider)
	}
	d, err := p.failOpen.Decide(p.view, policy)
	if err != nil {
		return nil
	}
	return &d
}

// neverCut is the time to finish of connections that have no deadline.
const neverCut time.Duration = math.MaxInt64

// timeToFinish returns how long the connections of a destination that leaves the rotation could last at most.
func (p *supposition) timeToFinish(d rotation.Departure) time.Duration {
	s, addr := p.service, d.Destination.Addr
	srv := cmp.Or(p.servers[addr], s.roster.Find(addr))
	removal, limit := s.newRemoval(addr, srv), neverCut
	if p.takenOut[addr] && s.leavesWhileDown(srv) {
		removal.Health, limit = model.StateUnknown, p.facts.TimeToFinish(srv)
	}
	until, whyImmediately := removal.Deadline(p.now)
	drains := d.MayDrain && whyImmediately == ""
	switch {
	case drains && until.IsZero():
		return limit
	case drains:
		return min(limit, until.Sub(p.now))
	case d.GraceCause == drain.NoCause:
		return 0
	case p.facts.Grace(addr) == drain.ShortGrace:
		return drain.GraceTime
	}
	return neverCut
}

// departures adds the targets that are taken out to the departures of a decision. One that is draining already is not
// among those, but may get another deadline.
func (p *supposition) departures(decided []rotation.Departure) map[netip.AddrPort]rotation.Departure {
	all := map[netip.AddrPort]rotation.Departure{}
	for _, d := range decided {
		all[d.Destination.Addr] = d
	}
	for addr := range p.takenOut {
		all[addr] = rotation.Departure{Destination: ipvs.Destination{Addr: addr}, MayDrain: true}
	}
	return all
}
