package monitor

import (
	"slices"
	"time"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/schedule"
)

// BeginAssign must be called before Assign, and done after Assign was called for all servers. After
// that of a new config, done stops the monitors that it does not declare.
func (s *Set) BeginAssign(newConfig bool) (done func()) {
	s.shared = newIndex()
	if newConfig { // monitors are added to shared once they are declared again
		return s.stopUndeclared
	}
	for _, m := range s.all {
		s.shared.add(m, m.addr())
	}
	return func() { s.shared = index{} }
}

func (s *Set) stopUndeclared() {
	s.shared = index{}
	for i := 0; i < len(s.all); {
		if m := s.all[i]; m.generation != s.generation {
			s.stop(m) // which moves the last monitor here
		} else {
			i++
		}
	}
}

// Assign returns the monitors for the checks of a server. Monitors that it had before go on if their
// checks are declared again. A new check starts from the state of the server.
func (s *Set) Assign(srv Server, before []*Monitor, state health.State, now time.Time) []*Monitor {
	declared := srv.Declared().Checks
	all := make([]*Monitor, len(declared))
	for i := range declared {
		all[i] = s.monitorFor(srv, &declared[i], before, state, now)
	}
	return all
}

// monitorFor returns the monitor for a check of a server: one that it can share, or else the one that
// the server had before, or else a new one.
func (s *Set) monitorFor(srv Server, c *model.Check, before []*Monitor, state health.State, now time.Time) *Monitor {
	m, old := s.shared.find(c, srv.Declared().Destination.Addr), s.findMonitor(c.ID, before)
	switch {
	case m != nil:
		m.servers = append(m.servers, srv)
		if !m.answered && m != old {
			s.inherit(m, old, state, now)
		}
		return m
	case old != nil && old.generation != s.generation:
		m = old
		s.continueMonitor(m, srv, c, now)
	default:
		m = s.newMonitor(srv, c, now)
		s.inherit(m, old, state, now)
	}
	s.shared.add(m, m.addr())
	return m
}

// findMonitor returns the monitor with a check ID, or nil. Of several it prefers one that is not
// declared again yet.
func (s *Set) findMonitor(id string, before []*Monitor) (found *Monitor) {
	for _, m := range before {
		if m.check.ID == id && (found == nil || m.generation != s.generation) {
			found = m
		}
	}
	return found
}

// continueMonitor gives a monitor the new declaration of the same check.
func (s *Set) continueMonitor(m *Monitor, srv Server, c *model.Check, now time.Time) {
	clear(m.servers)
	before := m.check
	m.check, m.servers, m.generation = c, append(m.servers[:0], srv), s.generation
	m.polled, m.rerun = s.polls(c.Probe), false
	if !c.Limits.Equal(before.Limits) {
		m.health = m.health.WithLimits(c.Limits)
	}
	due := s.nextAfterReload(m, m, before, now)
	if due != s.Queue.When(m) || m.isCron() && m.scheduledAt.After(now) {
		m.restartSchedule(now)
	}
	s.Queue.Schedule(m, due)
	m.updateLocal(s.addrs)
	s.watchFiles(m)
	s.updateTarget(m, now)
}

// inherit copies the history of the old monitor of the same check, which goes on for other servers. A
// new check starts from the server's state, so that a reload changes no verdict.
func (s *Set) inherit(m, old *Monitor, state health.State, now time.Time) {
	switch {
	case old != nil:
		m.health, m.advice, m.last, m.took, m.at = old.health, old.advice, old.last, old.took, old.at
		m.failure = old.failure
		if !m.check.Limits.Equal(old.check.Limits) {
			m.health = m.health.WithLimits(m.check.Limits)
		}
		m.outage, m.resultIgnored = old.outage, old.resultIgnored
		m.runs, m.errors, m.answered = old.runs, old.errors, old.answered
		m.retries = old.retries
		m.restartSchedule(now)
		s.Queue.Schedule(m, s.nextAfterReload(m, old, old.check, now))
		if old.voting != nil {
			s.goOnFrom(m, old.agreed(), now)
		}
	case state != health.StateUnknown:
		m.health = health.Health{State: state}
	}
}

// nextAfterReload returns when a monitor is due that continues an old one: when that would have been
// due if the schedule is the same, or soon if it has changed. A first run is never postponed, and a
// cancelled run is repeated immediately, because a delay would begin again with each reload.
func (s *Set) nextAfterReload(m, old *Monitor, before *model.Check, now time.Time) time.Time {
	interval, isEvery := m.check.Schedule.(model.Every)
	earlier, wasEvery := before.Schedule.(model.Every)
	switch {
	case m.check.ReportTimeout() > 0:
		return s.Queue.When(old)
	case !old.due.Taken():
		return now
	case !old.answered:
		return schedule.Earliest(s.Queue.When(old), m.schedule().First(now))
	case isEvery != wasEvery || interval != earlier:
		return m.schedule().First(now)
	case isEvery:
		return s.Queue.When(old)
	}
	return s.nextCronAfterReload(m, old, before, now)
}

// Release stops the monitors of a server. A shared one goes on for the others.
func (s *Set) Release(srv Server, monitors []*Monitor) {
	isIt := func(other Server) bool { return other == srv }
	for _, m := range monitors {
		switch {
		case m.stopped:
		case slices.ContainsFunc(m.servers, func(other Server) bool { return other != srv }):
			m.servers = slices.DeleteFunc(m.servers, isIt)
		default:
			s.stop(m)
		}
	}
}
