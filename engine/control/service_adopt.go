package control

import (
	"fmt"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/rotation"
	"luavs/engine/rotation/drain"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// The loop takes charge of a service as the kernel and the saved state have it, so that no client notices. An entry of
// another program is left alone if the policy refuses to adopt it.

// adopt starts to manage a service, given its entry in the kernel, which may be nil, and its saved state. Destinations
// that are in rotation stay there, and count as up until a check fails. Other servers wait for a check to pass, unless
// the saved state has their health or shows that they are new.
func (l *loop) adopt(s *service, actual *ipvs.Entry, now time.Time) {
	s.enter(phaseStarting)
	s.entry.Actual = actual
	// If the policy refuses existing entries and there is none yet, another program may still create it before us.
	mayLoseToOthers := actual == nil && s.decl.RefuseExisting && !l.shared.owns(s.key())
	if !mayLoseToOthers {
		l.shared.takeOwnership(s)
	}
	if s.removing {
		s.adoptForRemoval(now)
		return
	}
	s.entry.Applied = actual
	l.changes.add(s, inputChanged)

	saved := l.shared.take(s.key())
	s.entry.TakenOver = actual != nil && saved == nil
	if saved != nil {
		s.lastGood = saved.Decision
	}
	// These describe the entry in the kernel, so they no longer apply if that is gone, as after a reboot.
	if saved != nil && actual != nil {
		s.quorum = saved.Quorum
		s.quorumReported = saved.QuorumTold
		s.changeStep = restoreChange(saved.Step, now)
		s.entry.HashOrder.Managed = saved.OrderManaged
		s.beforeStart = rotation.RecallQuorum(saved)
	}
	if saved != nil && actual == nil {
		s.beforeStart = rotation.RecallState(saved, now)
		s.rememberHealth(saved)
	}
	s.dropAdminStatesOfFormerServers(saved)
	s.restoreDrains(saved, now)

	if actual != nil {
		s.members = plan.Exclude(plan.Destinations(actual), s.hasDrain)
		s.roster.Adopt(s.members)
	}
	for _, srv := range s.roster.All() {
		l.restoreServer(srv, s, saved.Server(srv.Addr()), now)
		l.sharedChecks.add(srv)
		l.updateServer(srv, s, now)
		l.catchUpCombiner(srv, s)
	}
	if saved != nil {
		// An outage may have ended while the daemon was stopped, so that only the restored state shows it.
		s.sorryServers.Record(s.facts())
	}
}

// rememberHealth tells the checks what they had found before a restart of the proxy, whose table ends with its process.
// After a reboot, anything may have happened, so the saved health no longer counts.
func (s *service) rememberHealth(saved *model.SavedService) {
	isSameBoot := saved.Boot != "" && saved.Boot == s.env.boot
	if !isSameBoot || s.key().IsMonitor() {
		return
	}
	// If all servers were down, they have probably stopped with the proxy, and return with it.
	someWereUp := slices.ContainsFunc(saved.Servers, func(k model.SavedServer) bool { return k.Health == model.StateUp })
	for _, srv := range s.roster.All() {
		srv.Remember(saved.Server(srv.Addr()), someWereUp)
	}
}

// restoreAdminStates restores the admin states of a service from its saved state, which may be nil, for the sake of
// those that no command has set, and of the progress of drains. It returns the saved servers that were added or
// discovered.
func (s *service) restoreAdminStates(saved *model.SavedService) []model.Added {
	if saved == nil {
		return nil
	}
	now := time.Now()
	for _, k := range saved.Servers {
		if k.AdminState == nil {
			s.restoreWaiver(k.Addr)
			continue
		}
		all := append(model.AdminStateSet{*k.AdminState}, k.OtherAdminStates...)
		for i, m := range all {
			all[i] = restoredAdminState(m, now)
		}
		s.storeAdminStates(k.Addr, all)
	}
	return saved.Added
}

// dropAdminStatesOfFormerServers drops the restored admin states of servers that do not belong to the service any more.
func (s *service) dropAdminStatesOfFormerServers(saved *model.SavedService) {
	if saved == nil {
		return
	}
	for _, k := range saved.Servers {
		if k.AdminState != nil && s.roster.Find(k.Addr) == nil {
			delete(s.adminStates, k.Addr)
		}
	}
}

// restoredAdminState returns a saved admin state with its times corrected for a clock that was set back; see
// clampToNow.
func restoredAdminState(m model.AdminState, now time.Time) model.AdminState {
	_, m.Expires = clampToNow(m.Since, m.Expires, now)
	m.Since, m.Until = clampToNow(m.Since, m.Until, now)
	return m
}

// clampToNow converts the start and the end of a saved period to the monotonic clock. If the wall clock was set back to
// before the start, the period starts now and keeps its length. A zero end means that it never ends, and stays zero.
func clampToNow(since, until, now time.Time) (time.Time, time.Time) {
	since, until = schedule.Monotonic(since, now), schedule.Monotonic(until, now)
	ahead := since.Sub(now)
	switch {
	case ahead <= 0:
		return since, until
	case until.IsZero():
		return now, until
	}
	return now, until.Add(-ahead)
}

// restoreServer gives a server its initial state, from the kernel's table and from its saved state, which may be nil.
// If the kernel does not have the service at all, the machine was restarted or the table was emptied, and the server's
// checks start without a state.
func (l *loop) restoreServer(srv *server.Server, s *service, k *model.SavedServer, now time.Time) {
	l.restoreSettings(s, srv, k, now)
	if s.entry.Actual != nil {
		srv.Restore(k, plan.HasWeight(s.entry.Actual, srv.Addr()), plan.Has(s.postponed(), srv.Addr()))
	} else {
		srv.RestoreSuspended(k, now)
	}
	if s.key().IsMonitor() {
		srv.RestoreMonitored(k, now)
	}
	if s.wasLeftOut(srv) {
		srv.AwaitPass()
	}
}

// wasLeftOut reports whether a server was out of rotation in a table that another program has left behind. It is only
// true before the first decision.
func (s *service) wasLeftOut(srv *server.Server) bool {
	return s.entry.TakenOver && !s.isSettled() && !plan.HasWeight(s.entry.Actual, srv.Addr())
}

// restoreSettings restores the weight that was set for a server, and continues its hold-down or slow start.
func (l *loop) restoreSettings(s *service, srv *server.Server, k *model.SavedServer, now time.Time) {
	srv.RestoreSettings(k, now)
	// A command may have changed since the weight was saved.
	s.readWeight(srv)
	l.scheduleRecovery(srv, now)
}

// restoreDrains continues the saved drains of a service with their deadlines, if the kernel still has the destination
// at weight 0. If the server no longer belongs to the service, nobody can resume it, so a drain without a deadline is
// given one. A drain whose destination has vanished, as at a reboot, is reported as finished.
func (s *service) restoreDrains(saved *model.SavedService, now time.Time) {
	if saved == nil {
		return
	}
	for _, savedDrain := range saved.Drains {
		addr := savedDrain.Addr
		inKernel := plan.DestinationAt(s.entry.Actual, addr)
		// The drain of a server with an admin state starts again, and reports its own end.
		isTakenOut := s.roster.Find(addr) != nil && s.adminStateOf(addr).Kind != ""
		if inKernel == nil && !isTakenOut && drain.SavedCause(savedDrain.Why).IsAnnounced() {
			s.raiseDrained(ipvs.Destination{Addr: addr, Weight: savedDrain.Weight}, "no longer in the IPVS table")
		}
		if inKernel == nil || inKernel.Weight > 0 {
			continue
		}

		resumed := model.Drain{Destination: inKernel.Destination, Why: savedDrain.Why}
		resumed.Destination.Weight = savedDrain.Weight
		resumed.Since, resumed.Until = clampToNow(savedDrain.Since, savedDrain.Until, now)
		if deadline := s.adminStateOf(addr).Until; !deadline.IsZero() {
			resumed.Until = deadline
		}
		s.resumeDrain(resumed, now)

		// A deselected destination that was never saved as a server is one that the policy function had added, such as
		// a sorry server. It has not been removed from the service, so its drain continues as it was.
		isSorryServer := s.drains.IsGrace(addr) && saved.Server(addr) == nil && !s.removing
		if s.roster.Find(addr) == nil && !isSorryServer {
			s.ensureDeadline(addr, formerServer(saved, s, resumed.Destination), now)
		}
	}
}

// formerServer rebuilds a server that no longer belongs to the service from the saved state, so that its drain time is
// known. It returns nil if the server was not saved.
func formerServer(saved *model.SavedService, s *service, d ipvs.Destination) *server.Server {
	return server.Former(s.decl, d, saved.Server(d.Addr))
}

// isForeign reports whether another program has created the kernel's entry for a declared service, and the policy
// refuses to adopt such entries. The entry may also appear after the service was declared, while its first checks run.
func (l *loop) isForeign(s *service, actual *ipvs.Entry) bool {
	refusesEntry := s.decl.RefuseExisting && !s.owned && !s.removing
	if actual == nil || !refusesEntry {
		return false
	}
	// If we manage the service without owning it, we have not created the entry. At the first reading, however, the
	// saved state may show that an earlier run of the daemon has.
	return s.isManaged() || !l.shared.owns(s.key())
}

// takeOwnership records that this daemon owns a service, and so may change and delete it.
func (r *shared) takeOwnership(s *service) {
	if !s.owned {
		s.owned = true
		r.own(s.key())
	}
}

// ignoreForeign stops managing a service that belongs to another program, and logs that once.
func (l *loop) ignoreForeign(s *service) {
	key := s.key()
	why := fmt.Sprintf(`not applied: %v already exists in the kernel and is declared with existing = "refuse"; `+
		`delete it with ipvsadm, or set existing = "adopt"`, key)
	isNew := s.entry.Reject(why)
	if isNew {
		l.log.Error("service already exists and is not ours; leaving it unchanged", "service", s.decl.Name, "err", why)
	}

	s.enter(phaseForeign)
	s.members = nil
	s.waits.stop(&l.queue)
	// The service was saved as ours if we were about to create it. A restart must not adopt it for that reason.
	l.saved.forget(key)
	l.changes.add(s, rotationChanged)
}
