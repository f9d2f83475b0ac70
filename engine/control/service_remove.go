package control

import (
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/pool/membership"
	"luavs/engine/pool/roster"
	"luavs/engine/rotation/drain"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A service that is no longer declared goes through these states:
//
//	             removeService             the kernel has deleted it
//	declared ─────────────────▶ removing ───────────────────────────▶ forgotten
//	  ▲  │  │                     │  │ ▲
//	  │  │  │      takeBack       │  │ └── removeOrphaned: it was ours before the start,
//	  └──┼──┼─────────────────────┘  │     and no policy declares it
//	     │  │       handOver         ▼
//	     │  └──────────────▶ in the registry, for the policy that declares it next
//	     ▼
//	  forgotten: it was never ours, and stays in the kernel

// removeService removes a service that is no longer declared: its destinations are drained, and then it is deleted from
// the kernel. If hold is true, it is handed over instead. A service that we do not own stays in the kernel.
func (l *loop) removeService(s *service, hold bool, now time.Time) {
	l.services.views.Delete(s.key())
	l.sources.Stop(&s.listed)
	s.waits.stop(&l.queue)
	for _, srv := range s.roster.Listed() {
		l.shared.departed.Add(identityOf(srv))
	}
	// The result of a policy function that is still running is dropped, so nothing may wait for it.
	s.deciding = false
	switch {
	case !l.owns(s):
		l.shared.commands.Close(s.commands, nil)
		l.forget(s)
	case hold:
		l.handOver(s)
	default:
		l.drainService(s, now)
	}
}

// owns reports whether this daemon owns a service. Until the kernel has been read, only the saved state can tell.
func (l *loop) owns(s *service) bool {
	if s.isManaged() {
		return s.owned
	}
	return s.phase != phaseForeign && l.shared.owns(s.key())
}

// drainService drains all destinations of a service, and moves it to the services that are being removed.
func (l *loop) drainService(s *service, now time.Time) {
	l.rememberState(s)
	s.stopChange()
	for _, srv := range s.roster.All() {
		s.drainRemoved(srv, now)
	}
	for _, d := range s.members {
		if s.roster.Find(d.Addr) == nil {
			s.startDrain(d, nil, now)
		}
	}
	for _, addr := range s.drains.Graces() {
		s.drains.SetGrace(addr, drain.NoGrace, now)
	}

	s.listed.DropSources()
	s.roster = roster.Roster{}
	s.members = nil
	s.removing = true
	l.services.removing[s.key()] = s
	l.changes.add(s, rotationChanged)
}

// rememberState keeps the state of a service that is being removed, in case it is declared again. If
// the kernel was never read for it, that is its saved state.
func (l *loop) rememberState(s *service) {
	if s.isManaged() {
		s.lastSaved = s.stateToSave(nil)
		return
	}
	s.lastSaved = l.shared.take(s.key())
	if s.lastSaved != nil {
		l.saved.resume(s.key(), s.lastSaved)
	}
}

// removeOrphaned removes services that an earlier run of the daemon owned, and that no policy declares now.
func (l *loop) removeOrphaned(keys []ipvs.ServiceKey) {
	for _, key := range keys {
		saved := l.shared.take(key)
		l.saved.resume(key, saved)
		s := &service{
			env:       &l.serviceEnv,
			decl:      &model.Service{Name: saved.Name, Spec: ipvs.Service{ServiceKey: key}, Drain: saved.Drain},
			lastSaved: saved,
			lastGood:  saved.Decision,
			removing:  true,
		}
		s.commands, _ = l.shared.commands.Open(key, saved)
		s.restoreAdminStates(saved)
		l.shared.noteUnlisted(s, saved.Added)
		l.services.removing[key] = s
	}
	l.reader.RequestAll()
}

// adoptForRemoval drains a service that this process never declared, once its entry in the kernel is
// known. Saved state says how long its connections may stay.
func (s *service) adoptForRemoval(now time.Time) {
	if s.entry.Actual == nil {
		s.restoreDrains(s.lastSaved, now)
		return
	}
	decl := *s.decl
	decl.Spec = s.entry.Actual.Service
	s.decl = &decl
	s.restoreDrains(s.lastSaved, now)
	for _, d := range plan.Destinations(s.entry.Actual) {
		if !s.hasDrain(d.Addr) {
			s.startDrain(d, formerServer(s.lastSaved, s, d), now)
		}
	}
}

// blockedRemovals returns the services that are being removed and have no draining destination to wait for, which means
// that the kernel has not let us delete them.
func (set *serviceSet) blockedRemovals() (keys []ipvs.ServiceKey) {
	for key, s := range set.removing {
		if len(s.drains.Draining()) == 0 {
			keys = append(keys, key)
		}
	}
	return keys
}

// forgetIfRemoved forgets a service that is being removed, once the kernel has deleted it.
func (l *loop) forgetIfRemoved(s *service) {
	isGone := s.isManaged() && s.entry.Actual == nil && s.drains.Len() == 0
	if l.services.removing[s.key()] == s && isGone {
		l.shared.commands.Close(s.commands, s.lastSaved)
		l.forget(s)
		l.shared.disown(s.key())
	}
}

// forget stops the timers of a service, and drops its saved state. The kernel is not changed.
func (l *loop) forget(s *service) {
	key := s.key()
	l.table.Forget(key)
	delete(l.observing.withSuspects, s)
	delete(l.observing.notSuspended, s)
	s.stopChange()
	l.paces.end(s)
	s.drains.Stop()
	delete(l.services.removing, key)
	s.pending.clear(stepAdminStates | stepReconcile | stepView)
	l.saved.forget(key)
}

// handOver puts the state of a service into the registry, for the loop that declares or removes it
// next. The kernel is not changed.
func (l *loop) handOver(s *service) {
	switch {
	case !s.isManaged():
		// For a declared service lastSaved is nil, and the registry still has its state.
		l.shared.put(s.key(), s.lastSaved)
	case !s.removing || s.entry.Actual != nil:
		l.shared.put(s.key(), s.stateToSave(nil))
	}
	s.removing = true
	l.saved.handOver(s.key())
	l.forget(s)
}

// handOverServices hands services over to other policies. If the active config still declares one of them, its work is
// cancelled now and not when its successor is activated, because two policies may be exchanging services.
func (l *loop) handOverServices(keys []ipvs.ServiceKey) {
	isDeclared := func(key ipvs.ServiceKey) bool { return l.services.declared[key] != nil }
	if slices.ContainsFunc(keys, isDeclared) {
		l.startGeneration()
	}
	for _, key := range keys {
		if s := l.services.removing[key]; s != nil {
			l.handOver(s)
		} else if s := l.services.declared[key]; s != nil {
			delete(l.services.declared, key)
			for _, srv := range s.roster.All() {
				l.stopMonitors(srv)
			}
			const hold = true
			l.removeService(s, hold, time.Now())
		}
	}
	l.services.sequence = filter(l.services.sequence, isDeclared)
}

// takeBack cancels the removal of a service that is declared again. It returns the service, which keeps its admin
// states, and the servers that had been added or discovered. It returns nil if the service has to start from the
// kernel's entry.
func (l *loop) takeBack(key ipvs.ServiceKey) (s *service, restored []model.Added) {
	s = l.services.removing[key]
	switch {
	case s == nil:
		return nil, nil
	case !s.isOnlyDraining():
		l.handOver(s)
		return nil, nil
	}
	delete(l.services.removing, key)
	s.removing = false
	// All destinations are draining, so there is no rotation that a wait for first results would have to protect.
	s.phase = phaseSettled
	s.listed = membership.List{}
	if s.lastSaved != nil {
		restored = s.lastSaved.Added
	}
	return s, restored
}

// isOnlyDraining reports whether the kernel holds destinations of a service, and all of them drain.
// Others may be left if the kernel has rejected their removal.
func (s *service) isOnlyDraining() bool {
	if !s.isManaged() || s.entry.Actual == nil || len(s.entry.Actual.Destinations) == 0 {
		return false
	}
	return !slices.ContainsFunc(s.entry.Actual.Destinations, func(d ipvs.DestinationEntry) bool {
		return s.drains.StateOf(d.Addr) != drain.Draining
	})
}

// restoreTakenBack restores weights, hold-downs and slow starts of a service that was taken back.
func (l *loop) restoreTakenBack(s *service, now time.Time) {
	if s.lastSaved == nil {
		return
	}
	s.dropAdminStatesOfFormerServers(s.lastSaved)
	for _, srv := range s.roster.Listed() {
		l.restoreSettings(s, srv, s.lastSaved.Server(srv.Addr()), now)
	}
	s.lastSaved = nil
}

// assumeDrainingUp makes draining servers of unknown health count as up, because a server that was down would have been
// removed without a drain. A grace shows nothing, because a web server gets one even if it has failed.
func (s *service) assumeDrainingUp() {
	if s.drains.Len() == 0 {
		return
	}
	for _, srv := range s.roster.Listed() {
		wasHealthy := s.drains.StateOf(srv.Addr()) == drain.Draining && !s.drains.IsGrace(srv.Addr())
		if wasHealthy && srv.Health() == model.StateUnknown {
			srv.Assume(model.StateUp, "in rotation when its virtual server was removed")
		}
	}
}
