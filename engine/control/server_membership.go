package control

import (
	"slices"
	"time"

	"luavs/engine/health/datapath"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/ipvs/plan"
)

// The servers of a service follow its declaration, its sources and the commands that add servers. This file creates the
// new ones, and passes those that are no longer listed to server_remove.go.

// sourceListed is called after each run of a discovery source; see [membership.Env].
func (l *loop) sourceListed(decl *model.Service, isNewResult, listChanged bool) {
	s := l.services.declared[decl.Spec.ServiceKey]
	if isNewResult {
		l.changes.add(s, inputChanged)
	}
	if listChanged || slices.ContainsFunc(s.roster.Listed(), s.mustAbandon) {
		l.changes.add(s, listingChanged)
	} else {
		// A resume overrides the drain or maintenance in a server's entry only until the next list, even an equal one.
		l.overrides.applyListedAdminStates(s, everyEntry)
	}
	l.changes.add(s, countersChanged)
	s.retainInRotation()
}

// sourceFailed records the failure of a discovery source in the event history.
func (l *loop) sourceFailed(decl *model.Service, problem string) {
	s := l.services.declared[decl.Spec.ServiceKey]
	l.events.addToHistory(s, history.Failed, problem)
}

// retainInRotation handles a discovery source that fails at startup. The source may have listed the servers that the
// kernel has in rotation, so those become servers of the service until the source responds.
func (s *service) retainInRotation() {
	if !s.isManaged() || s.isSettled() {
		return
	}
	changed := s.listed.RetainInRotation(s.entry.Actual)
	if changed {
		s.env.changes.add(s, listingChanged)
	}
}

// updateMembership creates and removes servers in the services whose lists have changed. All services are updated
// together, because finding shared checks is costly. Servers are created before others are removed, so that a check
// that an old and a new server share keeps running.
func (l *loop) updateMembership() {
	if !l.changes.needs(stepMembers) {
		return
	}
	type removal struct {
		from    *service
		servers server.List
	}
	var removals []removal
	const isNewConfig = false
	finishAssigning := l.monitors.BeginAssign(isNewConfig)
	for s := range l.services.inOrder() {
		if s.pending.has(stepMembers) {
			removed := l.syncServers(s)
			removals = append(removals, removal{from: s, servers: removed})
			l.changes.add(s, inputChanged)
		}
	}
	finishAssigning()

	for s := range l.changes.needing(stepMembers) {
		if l.services.declared[s.key()] == s {
			l.overrides.applyListedAdminStates(s, everyEntry)
			l.overrides.applyWindowAdminStates(s)
			l.applyRegistryHealth(s, time.Now())
		}
	}
	l.changes.done(stepMembers)

	for _, r := range removals {
		for _, srv := range r.servers {
			l.log.Info("server removed", "service", r.from.decl.Name, "server", srv.Name(), "origin", srv.Origin())
			l.events.record(r.from.removalEvent(srv))
		}
		l.removeServers(r.from, r.servers, time.Now())
	}
	l.declarePaths()
}

// syncServers updates the server list of a service, and returns the servers that were removed. The checks of the
// remaining servers keep running.
func (l *loop) syncServers(s *service) (removed server.List) {
	// A server that is about to be removed should still drain as an admin state from this cycle says.
	s.applyAdminStates()

	s.abandonGoneServers()
	all, rejected := s.listed.Resolve()
	l.recordIgnored(s, rejected)
	now := time.Now()
	slowStart := s.joinsSlowly(all)
	next, removed := s.roster.Listed().Match(all,
		func(srv *server.Server, d server.Declaration) {
			srv.UpdateListing(d, now)
			s.readWeight(srv)
		},
		func(d server.Declaration) *server.Server { return l.addServer(s, d, slowStart, now) })
	s.roster.SetListed(next)
	return removed
}

// addServer creates a server that was added or discovered while the policy is active, and reports it.
func (l *loop) addServer(s *service, d server.Declaration, slowStart bool, now time.Time) *server.Server {
	isReturning := s.isRemoved(d.Destination.Addr)
	srv := l.newServer(s, d, slowStart, now)
	switch {
	case isReturning:
		// Its health is known.
	case d.AtOnce:
		srv.Assume(model.StateUp, "in rotation before its first check (at_once)")
	case !s.isSettled() && plan.HasWeight(s.entry.Actual, srv.Addr()):
		srv.Assume(model.StateUp, server.WasInRotation)
	case s.wasLeftOut(srv):
		srv.AwaitPass()
	}
	l.log.Info("server added", "service", s.decl.Name, "server", srv.Name(), "origin", srv.Origin())
	l.events.record(event{kind: model.EventAdded, service: s, server: srv, reason: originText(srv)})
	if s.isManaged() {
		l.updateServer(srv, s, now)
		l.sharedChecks.add(srv)
		l.catchUpCombiner(srv, s)
	}
	return srv
}

// newServer creates a server and starts its checks. If a removed server still has the address, that one continues
// instead. If slowStart is true, the weight of a new server ramps up; see [service.joinsSlowly].
func (l *loop) newServer(s *service, d server.Declaration, slowStart bool, now time.Time) *server.Server {
	if srv := s.roster.FindRemoved(d.Destination.Addr); srv != nil {
		l.relistServer(s, srv, d, now)
		return srv
	}
	srv := server.New(s.decl, d)
	if slowStart && !plan.HasWeight(s.entry.Actual, srv.Addr()) {
		srv.JoinSlowly()
	}
	// A server that appears while the daemon is running may still be starting, and is given time for that.
	isDaemonStart := l.config.generation == 1 && !s.isSettled()
	if !isDaemonStart {
		srv.BeginStartup(now)
	}
	if s.isSettled() {
		srv.AwaitRegistry(now)
	}
	s.readCommands(srv)
	if s.phase != phaseUnread {
		srv.SetReady()
	}
	srv.Assign(l.monitors, now)
	return srv
}

// joinsSlowly reports whether the new servers in a service's next list get a slow start. They do if another server that
// is up stays to take the load in the meantime, which excludes the first list and a replacement of all servers.
func (s *service) joinsSlowly(next []server.Declaration) bool {
	return s.isSettled() && s.roster.Listed().KeepsOneUp(next)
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

func (s *service) removalEvent(srv *server.Server) event {
	reason := "no longer " + originText(srv)
	return event{kind: model.EventRemoved, service: s, server: srv, view: srv.View(s.entry.Actual), reason: reason}
}

// declarePaths requests the private services that the policy's data-path checks need; see package datapath.
func (l *loop) declarePaths() {
	var requests datapath.PathRequests
	for s := range l.services.inOrder() {
		requests.AddService(&s.decl.Spec)
		for _, srv := range s.roster.All() {
			requests.AddServer(&s.decl.Spec, srv.Declared())
		}
	}
	l.paths.Declare(l.name, requests)
}
