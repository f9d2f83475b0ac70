package control

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model/reason"
	"luavs/engine/rotation"
	"luavs/engine/rotation/localnode"
	"luavs/ipvs"
)

// Package rotation has the rules that come between a policy's decision and the kernel, such as backup tiers, drains and
// max_change. This file gives those rules their facts, and asks them about doubtful servers and the kernel's entry.
// applyDecision and setMembers run the stages that change the members, which are the destinations in rotation.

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
