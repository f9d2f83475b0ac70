package engine

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// desiredFor returns the entry that the kernel should hold for a service: the actual one if nothing
// is to be changed, or nil for none. Draining destinations stay, with weight 0. A service is created
// with its first member, or at its first decision. The servers of the view are not used.
func desiredFor(v *model.ServiceView, actual *ipvs.Entry) *ipvs.Entry {
	members := withDraining(suspend(v.Members, v.Suspects), v.Draining)
	if v.Spec.IsMonitor() || len(members) == 0 && (v.Leaving || !v.Settled && actual == nil) {
		return nil
	}
	if holds(actual, v.Spec, members) {
		return actual
	}
	return plan.NewEntry(v.Spec, members, actual)
}

// holds reports whether the kernel holds exactly what is desired.
func holds(actual *ipvs.Entry, spec ipvs.Service, members []ipvs.Destination) bool {
	return actual != nil && actual.Service == spec &&
		slices.EqualFunc(actual.Destinations, members, func(a ipvs.DestinationEntry, d ipvs.Destination) bool { return a.Destination == d })
}

// suspend returns the members with weight 0 for the suspects, which are sorted.
func suspend(members []ipvs.Destination, suspects []netip.AddrPort) []ipvs.Destination {
	if len(suspects) == 0 {
		return members
	}
	all := slices.Clone(members)
	for i, d := range all {
		if _, isSuspect := slices.BinarySearchFunc(suspects, d.Addr, netip.AddrPort.Compare); isSuspect {
			all[i].Weight = 0
		}
	}
	return all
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

// desiredEntry returns the entry that the kernel should hold now, which max_change may limit: the
// actual one if nothing is to be changed.
func (l *loop) desiredEntry(s *service, now time.Time) *ipvs.Entry {
	v := s.summary()
	desired := desiredFor(&v, s.actual)
	if s.removing {
		return desired
	}
	return l.limitChange(s, desired, now)
}

// prepareStep updates the step of a service with max_change, so that it is saved before the
// kernel is changed.
func (l *loop) prepareStep(s *service, now time.Time) {
	if s.decl.MaxChange != (plan.MaxChange{}) && s.isRead() && !s.removing {
		l.desiredEntry(s, now)
	}
}
