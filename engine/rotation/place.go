package rotation

import (
	"net/netip"
	"slices"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// This file has the rules of the Place stage, which turn the selected destinations (the members) into the entry that
// the IPVS table should hold. A rule that can override the policy is followed by the function that explains its effect
// for luavs why.

// zeroSuspects gives weight 0 to the members that passive health checks suspect of failing their clients. It runs
// after the decision, so that a mere suspicion neither costs the quorum nor brings in a sorry server.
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

// Suspects returns the sorted addresses of the servers that passive health checks have suspended.
func (s Service) Suspects() []netip.AddrPort {
	if s.Decl.Observe == nil {
		return nil
	}

	var suspects []netip.AddrPort
	for _, srv := range s.Servers {
		if srv.Suspension().Reason != "" {
			suspects = append(suspects, srv.Addr())
		}
	}
	slices.SortFunc(suspects, netip.AddrPort.Compare)
	return suspects
}

func explainSuspect(o outcome) string {
	if !plan.HasAddr(o.View.Suspects, o.Addr) {
		return ""
	}
	srv := o.View.Server(o.Addr)
	return "suspect: " + srv.Suspect.Reason
}

// makeEntry builds the table entry from the members and the draining destinations.
func makeEntry(s Service, r Rotation) Rotation {
	destinations := withDraining(r.Members, s.Draining)
	switch {
	case !s.needsEntry(destinations):
		r.Desired = nil
	case entryEquals(s.Actual, s.Decl.Spec, destinations):
		// Reusing the pointer lets later steps see that nothing has changed without comparing the entries again.
		r.Desired = s.Actual
	default:
		r.Desired = plan.NewEntry(s.Decl.Spec, destinations, s.Actual)
	}
	r.Entry = r.Desired
	return r
}

// needsEntry reports whether the virtual server should exist in the kernel. It is created with its first destination
// or at the first decision. Once it is no longer declared, it is deleted when its last destination has drained.
func (s Service) needsEntry(destinations []ipvs.Destination) bool {
	// A monitor only checks its servers, and has no address on which to accept clients.
	if s.Decl.Spec.IsMonitor() {
		return false
	}
	if len(destinations) > 0 {
		return true
	}
	if s.Leaving {
		return false
	}
	return s.Settled || s.Actual != nil
}

// withDraining returns the members together with the draining destinations, which get weight 0.
func withDraining(members []ipvs.Destination, drains []model.Drain) []ipvs.Destination {
	if len(drains) == 0 {
		return members
	}

	destinations := slices.Clone(members)
	for _, drain := range drains {
		d := drain.Destination
		d.Weight = 0
		destinations = append(destinations, d)
	}
	return plan.SortMembers(destinations)
}

// entryEquals reports whether an entry has exactly these settings and destinations. Its traffic counters are ignored.
func entryEquals(entry *ipvs.Entry, spec ipvs.Service, destinations []ipvs.Destination) bool {
	if entry == nil || entry.Service != spec {
		return false
	}
	isSame := func(have ipvs.DestinationEntry, want ipvs.Destination) bool { return have.Destination == want }
	return slices.EqualFunc(entry.Destinations, destinations, isSame)
}

// limitChange enforces the policy's max_change setting, which limits how many servers may leave the rotation within
// a time window. The servers beyond that limit stay in the entry until the next window.
func limitChange(s Service, r Rotation) Rotation {
	if s.Leaving || !s.hasMaxChange() {
		return r
	}

	request := plan.ChangeRequest{
		Applied:    s.Applied,
		Actual:     s.Actual,
		Desired:    r.Desired,
		IsDown:     s.isDown,
		IsTakenOut: s.isTakenOut,
	}
	r.Step, r.Entry = s.Step.Next(s.Decl.MaxChange, request, s.Now)
	return r
}

// RoomToChange returns how many more servers max_change allows to leave in the current time window, given the number
// of servers in rotation. Without that setting, all of them may leave.
func (s Service) RoomToChange(inRotation int) int {
	if !s.hasMaxChange() {
		return inRotation
	}
	return s.Step.Room(s.Decl.MaxChange, s.Members, s.isTakenOut, inRotation, s.Now)
}

func (s Service) hasMaxChange() bool { return s.Decl.MaxChange != plan.MaxChange{} }

func explainPostponed(o outcome) string {
	if !plan.Has(o.View.Held, o.Addr) {
		return ""
	}
	return "max_change delays its removal"
}

// guardRemovals lists the destinations that the new entry takes out of rotation although they may be healthy. They
// stay if the kernel rejects their replacements. Servers that are down, drained or in maintenance leave regardless.
func guardRemovals(s Service, r Rotation) Rotation {
	r.Guarded = nil
	if s.Actual == nil || r.Entry == s.Actual {
		return r
	}

	for _, d := range s.Actual.Destinations {
		leavesRotation := d.Weight != 0 && !plan.HasWeight(r.Entry, d.Addr)
		if !leavesRotation {
			continue
		}
		srv := s.ServerOrRemoved(d.Addr)
		if srv == nil || mayServe(srv) {
			r.Guarded = append(r.Guarded, d.Addr)
		}
	}
	return r
}

func explainRejected(o outcome) string {
	// The view has the kernel's entry only while the kernel rejects a change.
	actual := o.View.Rejected
	if actual == nil {
		return ""
	}

	getsClients := plan.HasWeight(actual, o.Addr)
	shouldGetClients := o.View.IntendedWeight(o.Addr) > 0
	switch {
	case getsClients && !shouldGetClients:
		return "still gets clients, because the data plane has rejected a change"
	case shouldGetClients && !getsClients:
		return "gets no clients yet, because the data plane has rejected a change"
	}
	return ""
}
