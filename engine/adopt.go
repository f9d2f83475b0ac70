package engine

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/drain"
	"luavs/engine/internal/marks"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/schedule"
	"luavs/engine/server"
	"luavs/ipvs"
)

// adopt starts a service from its entry in the kernel and its saved state. Destinations in rotation
// stay there, and count as up until a check says otherwise. Other servers wait for a check to pass,
// unless the saved state knows better, or shows that they are new.
func (l *loop) adopt(s *service, actual *ipvs.Entry, now time.Time) {
	s.enter(phaseStarting)
	s.actual = actual
	if actual != nil || !s.decl.RefuseExisting || l.registry.owns(s.key()) {
		l.takeOwnership(s)
	}
	if s.removing {
		l.adoptForRemoval(s, now)
		return
	}
	s.applied = actual
	l.changes.add(s, inputChanged)
	saved := l.registry.take(s.key())
	s.takenOver = actual != nil && saved == nil
	if saved != nil {
		s.lastGood = saved.Decision
	}
	if saved != nil && actual != nil {
		s.quorum, s.quorumTold, s.limit = saved.Quorum, saved.QuorumTold, restoreChange(saved.Step, now)
		s.hashOrder.Managed = saved.OrderManaged
	}
	s.forgetMarks(saved)
	l.restoreDrains(s, saved, now)
	if actual != nil {
		s.members = plan.Exclude(plan.Destinations(actual), func(a netip.AddrPort) bool { return s.drains.StateOf(a) != drain.InRotation })
		s.initialMembers = s.members
	}
	for _, srv := range s.servers {
		l.restore(srv, s, saved.Server(srv.Addr()), now)
		l.updateSharers(srv, s, now)
		l.updateServer(srv, s, now)
	}
}

// restoreMarks restores the marks of a service from its saved state, which may be nil, and returns its saved
// servers that no text declared.
func (l *loop) restoreMarks(s *service, saved *model.Kept) []model.Added {
	if saved == nil {
		return nil
	}
	now := time.Now()
	s.restoreAbsences(saved.Absent, now)
	for _, k := range saved.Servers {
		if k.Mark == nil {
			continue
		}
		all := append(marks.Set{*k.Mark}, k.OtherMarks...)
		all = slices.DeleteFunc(all, func(m model.Mark) bool { return m.Failing }) // the saved list has that result too
		for i := range all {
			m := &all[i]
			*m = restoredMark(*m, now)
			m.Owner = cmp.Or(m.Owner, model.OwnerBy(m.By))
		}
		s.storeMarks(k.Addr, all)
		l.watchExpiry(all)
	}
	return saved.Added
}

// forgetMarks drops the restored marks of servers that do not belong to the service any more.
func (s *service) forgetMarks(saved *model.Kept) {
	if saved == nil {
		return
	}
	for _, k := range saved.Servers {
		if k.Mark != nil && s.server(k.Addr) == nil {
			delete(s.marks, k.Addr)
		}
	}
}

// restoredMark returns a saved mark with its times as clampToNow has them.
func restoredMark(m model.Mark, now time.Time) model.Mark {
	_, m.Expires = clampToNow(m.Since, m.Expires, now)
	m.Since, m.Until = clampToNow(m.Since, m.Until, now)
	return m
}

// clampToNow returns when something that was saved begins and ends; a zero until is never. If the
// clock was set back to before its beginning, it begins now and lasts as long.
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

// restore starts a server from what the kernel holds and what was saved. Nothing is known of
// its health if the kernel does not have the service at all: the machine was restarted, or
// the table was emptied.
func (l *loop) restore(srv *server.Server, s *service, k *model.KeptServer, now time.Time) {
	l.restoreSettings(srv, k, now)
	if addr := srv.Addr(); s.actual != nil {
		srv.Restore(k, plan.HasWeight(s.actual, addr), s.isPostponed(addr))
	} else {
		srv.RestoreSuspended(k, now)
	}
	if s.wasLeftOut(srv) {
		srv.AwaitPass()
	}
}

// wasLeftOut reports whether the table that a starting service has taken over has a server out of rotation.
func (s *service) wasLeftOut(srv *server.Server) bool {
	return s.takenOver && !s.isSettled() && !plan.HasWeight(s.actual, srv.Addr())
}

// restoreSettings goes on with what was set of a server, and with its recovery.
func (l *loop) restoreSettings(srv *server.Server, k *model.KeptServer, now time.Time) {
	srv.RestoreSettings(k, now)
	l.scheduleRecovery(srv, now)
}

// restoreDrains continues the drains of a service that the kernel shows as well, with the same
// deadline. One without a deadline gets one now if its server does not belong to the service
// any more.
func (l *loop) restoreDrains(s *service, k *model.Kept, now time.Time) {
	if k == nil {
		return
	}
	for _, saved := range k.Drains {
		e := plan.DestinationAt(s.actual, saved.Addr)
		if e == nil || e.Weight > 0 {
			continue
		}
		dr := model.Drain{Destination: e.Destination, Why: saved.Why}
		dr.Destination.Weight = saved.Weight
		dr.Since, dr.Until = clampToNow(saved.Since, saved.Until, now)
		if end := s.markOf(saved.Addr).Until; !end.IsZero() {
			dr.Until = end
		}
		l.resumeDrain(s, dr, now)
		isSorry := s.drains.IsDeselected(saved.Addr) && k.Server(saved.Addr) == nil && !s.removing
		if s.server(saved.Addr) == nil && !isSorry {
			l.ensureDeadline(s, saved.Addr, formerOf(k, s, dr.Destination), now)
		}
	}
}

// formerOf returns a server that was saved and is no member any more; nil if it was not saved.
func formerOf(k *model.Kept, s *service, d ipvs.Destination) *server.Server {
	return server.Former(s.decl, d, k.Server(d.Addr))
}
