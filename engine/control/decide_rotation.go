package control

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/engine/rotation"
	"luavs/engine/rotation/localnode"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// Package rotation has the rules that come between a policy's decision and the kernel, such as backup tiers, drains and
// max_change. This file runs the stages of those rules, and acts on their results. A member is a destination that is in
// rotation.

// facts returns the inputs of the rules for a service. Callers add those that only their stage needs.
func (s *service) facts() rotation.Service {
	facts := rotation.Service{
		Decl:      s.decl,
		Servers:   s.roster.Listed(),
		Find:      s.server,
		Roster:    &s.roster,
		Sysctls:   s.entry.Sysctls,
		Members:   s.members,
		Quorum:    s.quorum,
		Settled:   s.isSettled(),
		Exclusive: s.exclusive,
		Leaving:   s.removing,
		Actual:    s.entry.Actual,
		Applied:   s.entry.Applied,
		Rejected:  s.entry.Error != "",
	}
	if s.changeStep != nil {
		facts.Step = s.changeStep.ChangeStep
	}
	return facts
}

// notesOn returns what explains the servers of a service and their rotation, beyond its view.
func (l *loop) notesOn(s *service) rotation.Notes {
	now := time.Now()
	ofState := map[netip.AddrPort]reason.List{}
	for _, srv := range s.roster.All() {
		if reasons := srv.Reasons(now); len(reasons) > 0 {
			ofState[srv.Addr()] = reasons
		}
	}
	return rotation.Notes{
		OfState:        ofState,
		NotKept:        s.notKept(),
		NotSuspended:   l.observing.notSuspended[s],
		LastResorts:    s.lastResorts(),
		Lagging:        l.paces.laggingEntry(s),
		ReturnsClients: s.entry.Sysctls.ReturnsClients(s.decl.Spec),
	}
}

// resolveDoubts decides whether the servers are up against which there is only weak evidence. That depends on the
// other servers, so at the start it waits for their first results.
func (l *loop) resolveDoubts(s *service) {
	if !s.isManaged() || s.removing || s.lacksFirstResults() {
		return
	}
	for _, srv := range s.doubts.Resolve(s.facts()) {
		l.updateAndRequestDecision(srv, s, time.Now())
	}
}

// lacksFirstResults reports whether the service is starting, and one of its servers has not been checked yet.
func (s *service) lacksFirstResults() bool {
	lacksResult := func(srv *server.Server) bool { return !srv.Answered() }
	return s.phase == phaseStarting && slices.ContainsFunc(s.roster.Listed(), lacksResult)
}

// applyDecision puts the members of a decision in rotation, unless it has to wait for new servers.
func (l *loop) applyDecision(s *service, d model.Decision) {
	// A failed or outdated decision does not show what the policy makes of the servers as they are now.
	isUpToDate := s.decisionError == "" && !s.pending.has(stepDecide)
	if isUpToDate {
		mustRepeat := s.doubts.Reconsider(s.facts(), d.Members)
		if mustRepeat {
			l.changes.add(s, inputChanged)
			return
		}
	}

	s.recordRemarks(d)
	s.recordRoles(d)
	s.exclusive = d.Exclusive
	facts := s.facts()
	facts.ExpectsServers = s.awaitReplacements
	r := rotation.Apply(rotation.Decide, facts, rotation.Rotation{Members: d.Members, Quorum: d.Quorum})
	s.setMembers(r.Members)
	s.cutOffUnusable(d.Members)
	s.failingOpen = d.FailingOpen && !r.Waits()
	s.recordReplaced(time.Now())
	l.watchFailOpen(s, d.NotKept, time.Now())
	if r.Waits() {
		s.roster.Wait(r.StandIns)
		s.beginReplacement()
		return
	}

	if isUpToDate {
		s.forgetForces()
		s.unmarkDrains(time.Now())
		s.sorryServers.ForgetAfterOutage(s.facts())
	}
	s.phase = phaseSettled
	s.roster.Decided()
	s.waits.stop(&l.queue)
	s.updateQuorum(r.Quorum)
	s.finishReopening()
	s.recordReason(d.Reason)
	s.sorryServers.Record(s.facts())
	l.overrides.retrySpared(s)
}

// cutOffUnusable ends the drains of servers whose remaining connections are of no use, whoever began those drains. That
// applies to a server that has lost its role, such as a former primary, and to one whose own checks have confirmed a
// failure that service discovery found first.
func (s *service) cutOffUnusable(selected []ipvs.Destination) {
	for _, d := range s.drains.Draining() {
		addr := d.Destination.Addr
		srv := s.server(addr)
		if srv == nil || srv.Health() != model.StateDown {
			continue
		}
		switch {
		case s.facts().IsDemoted(addr, selected):
			s.drains.CutOff(addr, "it has lost its role")
		case s.failsRegistryAndOwnChecks(addr) && s.facts().FinishesRequests(srv):
			s.drains.EndBy(addr, time.Now().Add(s.facts().TimeToFinish(srv)))
		case s.failsRegistryAndOwnChecks(addr):
			s.drains.CutOff(addr, "it is down")
		}
	}
}

// setMembers puts members in rotation, except those that are taken out, and drains all other destinations. A draining
// destination that is a member again gets its weight back.
func (s *service) setMembers(members []ipvs.Destination) {
	r := rotation.Apply(rotation.Admit, s.facts(), rotation.Rotation{Members: members})
	s.drainDepartures(r.Departures)
	s.shortenSorryDrains(r)
	s.updateGraces(time.Now())
	s.drains.Cancel(func(addr netip.AddrPort) bool { return plan.Has(r.Members, addr) })
	// An equal list is not stored, so that old and new views keep sharing one slice.
	if !slices.Equal(r.Members, s.members) {
		s.members = r.Members
	}
	for _, srv := range s.roster.All() {
		if srv.IsTakenOut() {
			s.drainTakenOut(srv, time.Now())
		}
	}
}

// placement returns what the kernel should hold of a service now, if no weights wait. It changes nothing.
func (s *service) placement(now time.Time) rotation.Rotation {
	return rotation.Apply(rotation.Place, s.placementFacts(now), rotation.Rotation{Members: s.members})
}

func (s *service) placementFacts(now time.Time) rotation.Service {
	facts := s.facts()
	facts.Now = now
	facts.Draining = s.drains.Draining()
	return facts
}

// arrangement runs the Arrange stage of the rules. In the result, MaySort says whether the destinations of the
// service may be sorted, and Pin is the local server to which a VRRP backup pins the service, if any.
func (l *loop) arrangement(s *service, role localnode.Role) rotation.Rotation {
	facts := s.facts()
	if role == localnode.Backup {
		facts.BackupAt = l.monitors.Machine.Addrs()
	}
	return rotation.Apply(rotation.Arrange, facts, rotation.Rotation{})
}

// hasWeight reports whether a destination gets new clients.
func hasWeight(d ipvs.Destination) bool { return d.Weight > 0 }
