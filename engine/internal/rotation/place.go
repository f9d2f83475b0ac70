package rotation

import (
	"net/netip"
	"slices"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// zeroSuspects gives weight 0 to the members that passive health checks suspect. It comes after the decision, so
// suspicion costs no quorum and brings in no sorry server.
func zeroSuspects(s Service, r Rotation) Rotation {
	suspects := s.Suspects()
	if len(suspects) == 0 {
		return r
	}
	r.Members = slices.Clone(r.Members)
	for i, d := range r.Members {
		if plan.HasAddr(suspects, d.Addr) {
			r.Members[i].Weight = 0
		}
	}
	return r
}

// Suspects returns the addresses of the servers that have weight 0 on suspicion, sorted.
func (s Service) Suspects() (all []netip.AddrPort) {
	if s.Decl.Observe == nil {
		return nil
	}
	for _, srv := range s.Servers {
		if srv.Suspension().Reason != "" {
			all = append(all, srv.Addr())
		}
	}
	slices.SortFunc(all, netip.AddrPort.Compare)
	return all
}

func explainSuspect(c outcome) string {
	if !plan.HasAddr(c.View.Suspects, c.Addr) {
		return ""
	}
	return "suspect: " + c.View.Server(c.Addr).Suspect.Reason
}

// makeEntry turns the members into an entry for the kernel, in which draining destinations stay with weight 0. A
// service is created with its first member, or at its first decision. A monitor never is.
func makeEntry(s Service, r Rotation) Rotation {
	all := withDraining(r.Members, s.Draining)
	isUnwanted := len(all) == 0 && (s.Leaving || !s.Settled && s.Actual == nil)
	switch {
	case s.Decl.Spec.IsMonitor() || isUnwanted:
		r.Desired = nil
	case holds(s.Actual, s.Decl.Spec, all):
		r.Desired = s.Actual
	default:
		r.Desired = plan.NewEntry(s.Decl.Spec, all, s.Actual)
	}
	r.Entry = r.Desired
	return r
}

// withDraining returns the members and, with weight 0, the draining destinations.
func withDraining(members []ipvs.Destination, draining []model.Drain) []ipvs.Destination {
	if len(draining) == 0 {
		return members
	}
	all := slices.Clone(members)
	for _, dr := range draining {
		d := dr.Destination
		d.Weight = 0
		all = append(all, d)
	}
	return plan.SortMembers(all)
}

// holds reports whether the kernel holds exactly what is desired.
func holds(actual *ipvs.Entry, spec ipvs.Service, members []ipvs.Destination) bool {
	return actual != nil && actual.Service == spec &&
		slices.EqualFunc(actual.Destinations, members, func(a ipvs.DestinationEntry, d ipvs.Destination) bool { return a.Destination == d })
}

// limitChange keeps the servers in the entry whose removal would exceed max_change in the present step.
func limitChange(s Service, r Rotation) Rotation {
	if s.Leaving || s.Decl.MaxChange == (plan.MaxChange{}) {
		return r
	}
	wish := plan.Wish{Applied: s.Applied, Actual: s.Actual, Desired: r.Desired, IsDown: s.Servers.IsDown, IsMarked: s.markTest()}
	r.Step, r.Entry = s.Step.Next(s.Decl.MaxChange, wish, s.Now)
	return r
}

// RoomToChange returns how many more of so many servers in rotation max_change lets leave in the present step.
func (s Service) RoomToChange(inRotation int) int {
	if s.Decl.MaxChange == (plan.MaxChange{}) {
		return inRotation
	}
	return s.Step.Room(s.Decl.MaxChange, s.Members, s.markTest(), inRotation, s.Now)
}

func explainPostponed(c outcome) string {
	if !slices.ContainsFunc(c.View.Held, func(d ipvs.Destination) bool { return d.Addr == c.Addr }) {
		return ""
	}
	return "max_change delays its removal"
}

// guardRemovals finds the destinations that the entry takes out of rotation although they may be healthy. Servers
// that are down or marked go whatever happens.
func guardRemovals(s Service, r Rotation) Rotation {
	r.Guarded = nil
	if s.Actual == nil || r.Entry == s.Actual {
		return r
	}
	find := s.finder()
	for _, d := range s.Actual.Destinations {
		if d.Weight == 0 || plan.HasWeight(r.Entry, d.Addr) {
			continue
		}
		if srv := find(d.Addr); srv == nil || srv.Health() != health.StateDown && !srv.IsMarked() {
			r.Guarded = append(r.Guarded, d.Addr)
		}
	}
	return r
}

// MustWait reports whether a step has to wait while the kernel rejects a new server or a higher weight.
func (r Rotation) MustWait(step plan.Step) bool {
	return plan.HasAddr(r.Guarded, step.Destination.Addr)
}

func explainRejected(c outcome) string {
	if c.View.Rejected == nil {
		return ""
	}
	switch has, wanted := plan.HasWeight(c.View.Rejected, c.Addr), c.View.IntendedWeight(c.Addr) > 0; {
	case has && !wanted:
		return "still gets clients, because the kernel has rejected a change"
	case wanted && !has:
		return "gets no clients yet, because the kernel has rejected a change"
	}
	return ""
}
