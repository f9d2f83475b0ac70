package engine

import (
	"fmt"
	"net/netip"
	"time"

	"luavs/engine/checkpath"
	"luavs/engine/health"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/ipvs"
)

// addMember adds a server to a service, or changes one that the policy's code added before.
func (l *loop) addMember(key ipvs.ServiceKey, m model.Member) error {
	s := l.services.declared[key]
	if s == nil {
		return model.ErrNotInForce
	}
	if srv := s.server(m.Addr); srv != nil && srv.Origin() != model.OriginAdded {
		return fmt.Errorf("%v is %s", m.Addr, originText(srv))
	}
	changed, err := s.listed.Add(m)
	if changed {
		l.changes.add(s, listingChanged)
	}
	return err
}

// removeMember removes a server that the policy's code added.
func (l *loop) removeMember(key ipvs.ServiceKey, addr netip.AddrPort) error {
	s := l.services.declared[key]
	if s == nil {
		return model.ErrNotInForce
	}
	if !s.listed.Remove(addr) {
		if srv := s.server(addr); srv != nil {
			return fmt.Errorf("%v is %s; remove it there", addr, originText(srv))
		}
		return fmt.Errorf("%v is not a server of this virtual server", addr)
	}
	l.changes.add(s, listingChanged)
	return nil
}

// originText says where a server comes from.
func originText(srv *server.Server) string {
	switch srv.Origin() {
	case "":
		return "declared in the policy file"
	case model.OriginAdded:
		return "added by luavs add or the policy's code"
	}
	return "listed by " + srv.Origin()
}

// sourceListed acts on a run of a source, see [membership.Env].
func (l *loop) sourceListed(of *model.Service, isNews, changed bool) {
	s := l.services.declared[of.Spec.ServiceKey]
	if isNews {
		l.changes.add(s, inputChanged)
	}
	if changed {
		l.changes.add(s, listingChanged)
	} else {
		l.applyListedMarks(s, everyEntry) // a resume may have ended one
	}
	l.changes.add(s, countersChanged)
	l.retainInRotation(s)
}

func (l *loop) sourceFailed(of *model.Service, problem string) {
	l.events.note(l.services.declared[of.Spec.ServiceKey], journal.Failed, problem)
}

// retainInRotation keeps servers in rotation that a source may have listed before the start, if the
// source fails now.
func (l *loop) retainInRotation(s *service) {
	if s.isRead() && !s.isSettled() && s.listed.RetainInRotation(s.actual) {
		l.changes.add(s, listingChanged)
	}
}

// updateMembership updates the servers of the services with stale membership. All services are
// updated together, because finding shared monitors is costly. Servers are added before others are
// removed, so that a check that both have goes on.
func (l *loop) updateMembership() {
	if !l.changes.needs(stepMembers) {
		return
	}
	var removed server.List
	done := l.monitors.BeginAssign(false)
	for _, key := range l.services.sequence {
		if s := l.services.declared[key]; s.pending.has(stepMembers) {
			removed = append(removed, l.syncServers(s)...)
			l.changes.add(s, inputChanged)
		}
	}
	done()
	for s := range l.changes.needing(stepMembers) {
		if l.services.declared[s.key()] == s {
			l.applyListedMarks(s, everyEntry)
			l.applyWindowMarks(s)
			l.followRegistry(s, time.Now())
		}
	}
	l.changes.done(stepMembers)
	for _, srv := range removed {
		l.dropServer(srv, l.serviceOf(srv))
	}
	l.declarePaths()
}

// syncServers updates the server list of a service, and returns the servers that were removed. The
// checks of the others go on.
func (l *loop) syncServers(s *service) (removed server.List) {
	l.applyMarks(s) // A server that is about to be removed still drains as its new mark says.
	all, rejected := s.listed.Resolve()
	l.noteIgnored(s, rejected)
	now, slowly := time.Now(), s.joinsSlowly(all)
	next, removed := s.servers.Match(all,
		func(srv *server.Server, d server.Declaration) { srv.UpdateListing(d, now) },
		func(d server.Declaration) *server.Server { return l.addServer(s, d, slowly, now) })
	s.setServers(next)
	return removed
}

// addServer returns a new server that was added to a service while its policy is active.
func (l *loop) addServer(s *service, d server.Declaration, slowly bool, now time.Time) *server.Server {
	srv := l.newServer(s, d, slowly, now)
	switch {
	case d.AtOnce:
		srv.Assume(health.StateUp, "in rotation before its first check (at_once)")
	case !s.isSettled() && plan.HasWeight(s.actual, srv.Addr()):
		srv.Assume(health.StateUp, server.WasInRotation)
	case s.wasLeftOut(srv):
		srv.AwaitPass()
	}
	l.log.Info("server added", "service", s.decl.Name, "server", srv.Name(), "origin", srv.Origin())
	l.events.record(event{kind: model.EventAdded, service: s, server: srv, reason: originText(srv)})
	if s.isRead() {
		l.updateServer(srv, s, now)
		l.updateSharers(srv, s, now)
	}
	return srv
}

// dropServer stops the checks of a server that was removed from its service, and begins its removal from
// the kernel.
func (l *loop) dropServer(srv *server.Server, s *service) {
	srv.Remove()
	l.log.Info("server removed", "service", s.decl.Name, "server", srv.Name(), "origin", srv.Origin())
	l.events.record(event{kind: model.EventRemoved, service: s, server: srv, view: srv.View(s.actual), reason: "no longer " + originText(srv)})
	l.stopMonitors(srv)
	l.startServerRemoval(s, srv, time.Now())
}

// declarePaths requests the check paths that the servers of the policy need.
func (l *loop) declarePaths() {
	var requests checkpath.PathRequests
	for _, key := range l.services.sequence {
		s := l.services.declared[key]
		requests.AddService(&s.decl.Spec)
		for _, srv := range s.servers {
			requests.AddServer(&s.decl.Spec, srv.Declared())
		}
	}
	l.paths.Declare(l.name, requests)
}

// setWeight sets the weight of a server, as the policy's code does with rs.weight = 3:
//
//	luaapi ─▶ model.Handle ─▶ control.SetWeight ─▶ setWeight ─▶ server.SetWeight: the effective weight
//	                                                  └─▶ the same cycle: requestDecision ─▶ reconcile ─▶ kernel
func (l *loop) setWeight(key ipvs.ServiceKey, addr netip.AddrPort, weight int) error {
	s := l.services.declared[key]
	if s == nil {
		return model.ErrNotInForce
	}
	srv := s.server(addr)
	if srv == nil {
		return model.ErrNotInForce
	}
	if srv.Weight() == weight {
		return nil
	}
	srv.SetWeight(weight, time.Now())
	l.changes.add(s, inputChanged)
	return nil
}
