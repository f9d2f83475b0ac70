package engine

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health"
	"luavs/engine/internal/rotation"
	"luavs/engine/internal/standby"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// The rules between a decision and the kernel are in package rotation. This file runs their stages, and acts on
// what they return.

// facts returns what the rules need to know of a service, apart from what only one stage needs.
func (s *service) facts() rotation.Service {
	facts := rotation.Service{
		Decl: s.decl, Servers: s.servers, Removed: s.removedEarly, Sysctls: s.sysctls,
		Members: s.members, Initial: s.initialMembers, Quorum: s.quorum, Settled: s.isSettled(), Exclusive: s.exclusive, Leaving: s.removing,
		Actual: s.actual, Applied: s.applied, Rejected: s.kernelError != "",
	}
	if s.limit != nil {
		facts.Step = s.limit.ChangeStep
	}
	return facts
}

// applyDecision puts the members of a decision in rotation, unless it has to wait for new servers.
func (l *loop) applyDecision(s *service, d model.Decision) {
	l.reportProblem(s, d.Problem)
	s.noteStandbys(d.Standby)
	if s.decisionError == "" {
		s.exclusive = d.Exclusive
	}
	facts := s.facts()
	facts.ExpectsServers = s.expectsServers
	r := rotation.Apply(rotation.Decide, facts, rotation.Rotation{Members: d.Members, Quorum: d.Quorum})
	s.standIns = r.StandIns
	l.setMembers(s, r.Members)
	s.cutOffUnusable(d.Members)
	if r.Waits() {
		l.beginReplacement(s)
		return
	}
	if s.decisionError == "" && !s.pending.has(stepDecide) {
		l.unmarkDrains(s, time.Now())
	}
	s.phase, s.initialMembers, s.removedEarly = phaseSettled, nil, nil
	s.waits.stop(&l.queue)
	l.updateQuorum(s, r.Quorum)
}

// noteStandbys records which servers a decision has named as standbys.
func (s *service) noteStandbys(named []netip.AddrPort) {
	s.standby = named
	for _, addr := range named {
		if srv := s.server(addr); srv != nil {
			srv.RememberStandby()
		}
	}
}

// cutOffUnusable ends the drains of the servers that have lost their role, whoever began them, and of those whose own
// checks have confirmed a failure that their registry found first.
func (s *service) cutOffUnusable(selected []ipvs.Destination) {
	for _, d := range s.drains.Draining() {
		addr := d.Destination.Addr
		srv := s.server(addr)
		if srv == nil || srv.Health() != health.StateDown {
			continue
		}
		switch {
		case s.facts().IsDemoted(addr, selected):
			s.drains.CutOff(addr, "it has lost its role")
		case s.hasFailedInBoth(addr):
			s.drains.CutOff(addr, "it is down")
		}
	}
}

// setMembers puts members in rotation, except marked ones, and drains all other destinations. A draining
// destination that is a member again gets its weight back.
func (l *loop) setMembers(s *service, members []ipvs.Destination) {
	r := rotation.Apply(rotation.Admit, s.facts(), rotation.Rotation{Members: members})
	l.drainDepartures(s, r.Departures)
	for _, addr := range s.drains.Deselected() {
		s.drains.SetGrace(addr, s.facts().Grace(addr), time.Now())
	}
	s.drains.Cancel(func(addr netip.AddrPort) bool { return plan.Has(r.Members, addr) })
	if !slices.Equal(r.Members, s.members) { // otherwise views go on sharing the old slice
		s.members = r.Members
	}
	for _, srv := range s.servers {
		if srv.IsMarked() {
			l.drainMarked(s, srv, time.Now())
		}
	}
}

// placement returns what the kernel should hold of a service now. It changes nothing.
func (s *service) placement(now time.Time) rotation.Rotation {
	facts := s.facts()
	facts.Now, facts.Draining = now, s.drains.Draining()
	return rotation.Apply(rotation.Place, facts, rotation.Rotation{Members: s.members})
}

// place is placement for a service that the kernel is about to follow: it also records the step of max_change.
func (l *loop) place(s *service, now time.Time) rotation.Rotation {
	r := s.placement(now)
	l.recordChangeStep(s, r.Step)
	return r
}

// arrangement returns how the destinations of a service should be arranged in the kernel.
func (l *loop) arrangement(s *service, role standby.Role) rotation.Rotation {
	facts := s.facts()
	if role == standby.Backup {
		facts.BackupAt = l.monitors.Machine.Addrs()
	}
	return rotation.Apply(rotation.Arrange, facts, rotation.Rotation{})
}
