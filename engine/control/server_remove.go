package control

import (
	"net/netip"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/engine/pool/roster"
	"luavs/engine/rotation/drain"
	"luavs/internal/clock/schedule"
	"luavs/ipvs/plan"
)

// A removed server keeps its checks and its commands for as long as it can get new clients. Package roster says how long
// that is, and this file acts on its phases.

func (s *service) rosterTable() roster.Table {
	return roster.Table{
		Members:        s.members,
		Actual:         s.entry.Actual,
		Settled:        s.isSettled(),
		ReturnsClients: s.entry.Sysctls.ReturnsClients(s.decl.Spec),
	}
}

// removeServers handles servers that are no longer listed. Those that do not wait for a decision leave the members.
func (l *loop) removeServers(s *service, removed server.List, now time.Time) {
	leavesNow := map[netip.AddrPort]bool{}
	for _, srv := range removed {
		l.shared.departed.Add(identityOf(srv))
		phase := s.roster.Remove(srv, s.rosterTable())
		if phase != roster.Outgoing {
			s.drainRemoved(srv, now)
			if plan.Has(s.members, srv.Addr()) {
				leavesNow[srv.Addr()] = true
			}
		}

		// Its registry no longer applies to a removed server, and a force only while it is not dead.
		mayChangeState := srv.FailsInRegistry() || srv.IsForced()
		srv.Remove()
		switch {
		case phase == roster.Gone:
			l.retireServer(s, srv, now)
		case phase == roster.Sticky:
			// It was out of rotation already, so its commands end or wait as they would without persistence.
			s.beginAbsence(srv, now)
			s.commands.EndAtRemoval(srv.Addr(), now)
			delete(s.adminStates, srv.Addr())
			srv.SetForce(nil)
			l.updateServer(srv, s, now)
		case mayChangeState:
			l.updateServer(srv, s, now)
		}
	}
	if len(leavesNow) > 0 {
		s.members = plan.Exclude(s.members, func(a netip.AddrPort) bool { return leavesNow[a] })
	}
}

// advanceRemovals retires the removed servers that the update of the kernel has taken out of rotation.
func (l *loop) advanceRemovals() {
	usesPath := func(c model.Check) bool { return c.ViaService }
	freesPaths := false
	for s := range l.changes.needing(stepView) {
		if !s.isManaged() || s.removing {
			continue
		}
		gone, mustSave := s.roster.Advance(s.rosterTable())
		if mustSave {
			l.changes.add(s, progressChanged)
		}
		now := time.Now()
		s.limitStickyDrains(now)
		for _, srv := range gone {
			l.retireServer(s, srv, now)
			freesPaths = freesPaths || slices.ContainsFunc(srv.Declared().Checks, usesPath)
		}
	}
	if freesPaths {
		l.declarePaths()
	}
	l.updateCommands()
}

// limitStickyDrains makes sure that returning clients cannot keep a removed server for ever.
func (s *service) limitStickyDrains(now time.Time) {
	for _, srv := range s.roster.Removed() {
		if s.roster.PhaseOf(srv.Addr()) == roster.Sticky && s.hasDrain(srv.Addr()) {
			s.ensureDeadline(srv.Addr(), srv, now)
		}
	}
}

// retireServer stops the checks of a server that is gone. Its commands end, or wait for its return.
func (l *loop) retireServer(s *service, srv *server.Server, now time.Time) {
	addr := srv.Addr()
	l.stopMonitors(srv)
	s.beginAbsence(srv, now)
	delete(s.adminStates, addr)
	if s.hasDrain(addr) {
		s.ensureDeadline(addr, srv, now)
		s.watchGrace(l, srv, now)
	}
	hasWeight := s.commands.Get(override.Key{Server: addr, Setting: override.Weight}) != nil
	if srv.IsTakenOut() || hasWeight || s.commands.Force(addr) != nil {
		l.changes.add(s, rotationChanged)
	}
}

// stopMonitors stops the checks and timers of a server. A check that it shares keeps running for the other servers.
func (l *loop) stopMonitors(srv *server.Server) {
	l.monitors.Release(srv, srv.Checks())
	l.stopRecovery(srv)
}

// relistServer lets a removed server continue with its state. It keeps its monitors, unless its checks change.
func (l *loop) relistServer(s *service, srv *server.Server, d server.Declaration, now time.Time) {
	// As after any absence, the commands are discarded if the address returns under another name.
	s.beginAbsence(srv, now)
	if srv.Service() == s.decl && srv.Origin() == d.Origin {
		srv.UpdateListing(d, now)
	} else {
		before := srv.Checks()
		l.redeclareServer(s, srv, d, now)
		l.monitors.Release(srv, filter(before, func(m *monitor.Monitor) bool { return !slices.Contains(srv.Checks(), m) }))
		if len(before) == 0 {
			// Its new checks begin with its last health, and have no result that explains it.
			srv.Assume(srv.Health(), "in rotation when it was declared again")
		}
	}
	s.readCommands(srv)
	srv.Relist(now)
}

// restoreRemoved creates the servers that were in use before a restart or in another policy, but are not listed now.
// Like the listed ones, they get their health when the service is adopted.
func (s *service) restoreRemoved(saved *model.SavedService, monitors *monitor.Set, now time.Time) {
	for _, d := range s.roster.Former(s.decl, saved) {
		addr := d.Destination.Addr
		if s.decl.IsDeclaredSorry(addr) {
			continue
		}
		srv := server.New(s.decl, d)
		srv.Remove()
		srv.SetForce(s.commands.Force(addr))
		srv.Assign(monitors, now)
		s.storeAdminStates(addr, s.allAdminStates(addr))
		s.roster.Restore(srv)
	}
}

// A graceWatch repeats the health page of a removed web server while its connections finish. Clients with keep-alive
// still send it requests, so they are cut off as soon as it has stopped serving. The watch has no other effect: for
// commands, events and a later listing, the server is gone. A restart ends the watch, but not the grace.
type graceWatch struct {
	loop    *loop
	service *service
	check   model.Check
	target  check.Target
	timer   schedule.Func
}

// watchGrace starts a [graceWatch] for a server whose own checks have just been stopped, if it needs one.
func (s *service) watchGrace(l *loop, srv *server.Server, now time.Time) {
	mayRepeat := func(c model.Check) bool { return c.IsHealthPage && c.OnDemand && !c.ViaService }
	decl := srv.Declared()
	index := slices.IndexFunc(decl.Checks, mayRepeat)
	if index < 0 || !s.drains.IsGrace(srv.Addr()) {
		return
	}
	w := &graceWatch{loop: l, service: s, check: decl.Checks[index], target: monitor.TargetOf(s.decl, decl, "")}
	w.check.Evaluator = nil // It may belong to a replaced policy.
	w.timer.Run = w.probe
	w.scheduleProbe(now)
}

func (w *graceWatch) scheduleProbe(now time.Time) {
	w.loop.queue.Schedule(&w.timer, w.check.Schedule.Next(now))
}

func (w *graceWatch) probe(time.Time) {
	if w.isCurrent() {
		w.loop.probe(&w.check, w.target, w.probed)
	}
}

func (w *graceWatch) probed(result check.Result, wasCancelled bool) {
	now := time.Now()
	hasStopped := !wasCancelled && server.ShowsNoService(result)
	if !hasStopped || !w.isCurrent() {
		w.scheduleProbe(now)
		return
	}
	w.service.drains.SetGrace(w.target.Addr, drain.NoGrace, now)
	w.loop.changes.add(w.service, rotationChanged)
}

// isCurrent is false once the grace is over, or the address belongs to a server again.
func (w *graceWatch) isCurrent() bool {
	s, addr := w.service, w.target.Addr
	return w.loop.services.declared[s.key()] == s && s.drains.IsGrace(addr) && s.roster.Find(addr) == nil
}
