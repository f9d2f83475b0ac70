package engine

import (
	"slices"
	"time"

	"luavs/engine/drain"
	"luavs/engine/health"
	"luavs/engine/membership"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// What becomes of a service that is not declared any more:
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

// removeService removes a service that is not declared any more: its destinations are drained, then
// it is deleted from the kernel. With hold, it is handed over instead. A foreign service stays as it
// is.
func (l *loop) removeService(s *service, hold bool, now time.Time) {
	key := s.key()
	l.services.views.Delete(key)
	l.sources.Stop(&s.listed)
	s.waits.stop(&l.queue)
	switch {
	case s.phase == phaseForeign, s.isRead() && !s.owned, !s.isRead() && !l.registry.owns(key):
		l.forget(s)
		return
	case hold:
		l.handOver(s)
		return
	}
	l.rememberState(s)
	l.stopChange(s)
	for _, srv := range s.servers {
		l.drainServer(s, srv, now)
	}
	for _, d := range s.members {
		if s.server(d.Addr) == nil {
			l.startDrain(s, d, s.removedEarly[d.Addr], now)
		}
	}
	for _, addr := range s.drains.Deselected() {
		s.drains.SetGrace(addr, drain.NoGrace, now)
	}
	s.listed.DropSources()
	s.setServers(nil)
	s.members, s.removing = nil, true
	s.initialMembers, s.removedEarly, s.standIns = nil, nil, nil
	l.services.removing[key] = s
	l.changes.add(s, rotationChanged)
}

// rememberState keeps the state of a service that is being removed, in case it is declared again. If
// the kernel was never read for it, that is its saved state.
func (l *loop) rememberState(s *service) {
	if s.isRead() {
		s.lastSaved = l.stateToSave(s, nil)
		return
	}
	s.lastSaved = l.registry.take(s.key())
	if s.lastSaved != nil {
		l.saved.resume(s.key(), s.lastSaved)
	}
}

// removeOrphaned removes services that this process never declared.
func (l *loop) removeOrphaned(keys []ipvs.ServiceKey) {
	for _, key := range keys {
		saved := l.registry.take(key)
		l.saved.resume(key, saved)
		s := &service{
			policy:    l.name,
			decl:      &model.Service{Name: saved.Name, Spec: ipvs.Service{ServiceKey: key}, Drain: saved.Drain},
			lastSaved: saved, removing: true,
		}
		l.restoreMarks(s, saved)
		l.services.removing[key] = s
	}
	l.reader.all = true
}

// adoptForRemoval drains a service that this process never declared, once its entry in the kernel is
// known. Saved state says how long its connections may stay.
func (l *loop) adoptForRemoval(s *service, now time.Time) {
	if s.actual == nil {
		return
	}
	decl := *s.decl
	decl.Spec = s.actual.Service
	s.decl = &decl
	l.restoreDrains(s, s.lastSaved, now)
	for _, d := range plan.Destinations(s.actual) {
		if s.drains.StateOf(d.Addr) == drain.InRotation {
			l.startDrain(s, d, formerOf(s.lastSaved, s, d), now)
		}
	}
}

// blockedRemovals returns the services that are still in the kernel though nothing of them drains.
func (l *loop) blockedRemovals() (keys []ipvs.ServiceKey) {
	for key, s := range l.services.removing {
		if len(s.drains.Draining()) == 0 {
			keys = append(keys, key)
		}
	}
	return keys
}

// forgetIfRemoved forgets a service that is being removed, once the kernel has deleted it.
func (l *loop) forgetIfRemoved(s *service) {
	if s.removing && s.isRead() && s.actual == nil && s.drains.Len() == 0 {
		l.forget(s)
		l.registry.disown(s.key())
	}
}

// forget stops the timers of a service, and drops its saved state. The kernel is not changed.
func (l *loop) forget(s *service) {
	key := s.key()
	l.table.Forget(key)
	delete(l.table.problems, key)
	delete(l.observing.held, s)
	l.stopChange(s)
	s.drains.Stop()
	delete(l.services.removing, key)
	s.pending.clear(stepMarks | stepReconcile | stepView)
	l.saved.forget(key)
}

// handOver puts the state of a service into the registry, for the loop that declares or removes it
// next. The kernel is not changed.
func (l *loop) handOver(s *service) {
	switch {
	case !s.isRead():
		l.registry.put(s.key(), s.lastSaved) // nil if it is declared: then the registry still has its state
	case !s.removing || s.actual != nil:
		l.registry.put(s.key(), l.stateToSave(s, nil))
	}
	s.removing = true
	l.saved.handOver(s.key())
	l.forget(s)
}

// handOverServices hands services over to other policies. If the active config still declares one, it
// ends now, before this policy gets its next one: two policies may exchange services.
func (l *loop) handOverServices(keys []ipvs.ServiceKey) {
	declared := func(key ipvs.ServiceKey) bool { return l.services.declared[key] != nil }
	if slices.ContainsFunc(keys, declared) {
		l.startGeneration()
	}
	for _, key := range keys {
		if s := l.services.removing[key]; s != nil {
			l.handOver(s)
		} else if s := l.services.declared[key]; s != nil {
			delete(l.services.declared, key)
			for _, srv := range s.servers {
				l.stopMonitors(srv)
			}
			l.removeService(s, true, time.Now())
		}
	}
	l.services.sequence = slices.DeleteFunc(l.services.sequence, func(key ipvs.ServiceKey) bool { return !declared(key) })
}

// takeBack returns a service that is being removed and is declared again, with its marks, and its
// servers that no text declared. It returns nil if the service is to start from the kernel's entry.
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
	s.removing, s.phase, s.listed = false, phaseSettled, membership.List{}
	if s.lastSaved != nil {
		restored = s.lastSaved.Added
	}
	return s, restored
}

// isOnlyDraining reports whether the kernel holds destinations of a service, and all of them drain.
// Others may be left if the kernel has rejected their removal.
func (s *service) isOnlyDraining() bool {
	if !s.isRead() || s.actual == nil || len(s.actual.Destinations) == 0 {
		return false
	}
	return !slices.ContainsFunc(s.actual.Destinations, func(d ipvs.DestinationEntry) bool {
		return s.drains.StateOf(d.Addr) != drain.Draining
	})
}

// restoreServers restores weights, hold-downs and slow starts of a service that was taken back.
func (l *loop) restoreServers(s *service, now time.Time) {
	if s.lastSaved == nil {
		return
	}
	s.forgetMarks(s.lastSaved)
	for _, srv := range s.servers {
		l.restoreSettings(srv, s.lastSaved.Server(srv.Addr()), now)
	}
	s.lastSaved = nil
}

// assumeDrainingUp has draining servers of unknown health count as up: if they had been down, they
// would not drain.
func (s *service) assumeDrainingUp() {
	if s.drains.Len() == 0 {
		return
	}
	for _, srv := range s.servers {
		if s.drains.StateOf(srv.Addr()) == drain.Draining && srv.Health() == health.StateUnknown {
			srv.Assume(health.StateUp, "in rotation when its virtual server was removed")
		}
	}
}
