package plan

import (
	"net/netip"
	"slices"
	"time"

	"luavs/ipvs"
)

// MaxChange limits how many servers of a service may be removed per step: taken out of the
// kernel, or given weight 0. Servers that are added are not limited, nor marked ones. The zero
// MaxChange limits nothing.
type MaxChange struct {
	Servers int     // at most this many; 0: Percent says it
	Percent float64 // of the servers in rotation, rounded down, but at least one

	// Within is how long a step lasts: it begins when the first server is removed. The servers
	// beyond the limit stay in rotation until the next one.
	Within time.Duration
}

// Allowed returns how many servers a step may remove that begins with so many in rotation.
func (m MaxChange) Allowed(inRotation int) int {
	if m.Servers > 0 {
		return m.Servers
	}
	return max(1, int(float64(inRotation)*m.Percent/100))
}

// ChangeStep is the step in which a service is being changed. The zero ChangeStep removes no
// server.
type ChangeStep struct {
	// Since is when the step began. It is zero while no server is being removed.
	Since time.Time

	// Before holds the destinations that were in rotation when the step began.
	Before []ipvs.Destination

	// Postponed holds the destinations that are due for removal, but stay in rotation until the next step. It is sorted
	// by address.
	Postponed []ipvs.Destination
}

// ChangeRequest is what a service should become, and what decides how much of that the limit allows.
type ChangeRequest struct {
	Applied *ipvs.Entry // the last one that we applied; nil: none
	Actual  *ipvs.Entry
	Desired *ipvs.Entry

	IsTakenOut func(netip.AddrPort) bool // marked servers do not count towards the limit
	IsDown     func(netip.AddrPort) bool // servers that are down are removed before others
}

// Next returns the step that a service is in from now on, and the entry that the kernel may
// hold: the desired one, or that with the servers whose removal is postponed.
func (c ChangeStep) Next(limit MaxChange, w ChangeRequest, now time.Time) (ChangeStep, *ipvs.Entry) {
	c.Postponed = nil
	if w.Desired == nil || w.Applied == nil || w.Actual == nil {
		return c, w.Desired
	}
	present := Exclude(Destinations(w.Applied), func(a netip.AddrPort) bool { return DestinationAt(w.Actual, a) == nil })
	desired := Destinations(w.Desired)
	if c.isOver(limit, now) {
		c.Since, c.Before = time.Time{}, inRotation(slices.Clone(present))
	}
	before := Exclude(c.Before, w.IsTakenOut)
	if len(RemovedFrom(before, desired)) == 0 {
		return c, w.Desired
	}
	if c.Since.IsZero() {
		c.Since = now
	}
	c.Postponed = limit.postpone(before, present, desired, w.IsDown)
	if len(c.Postponed) == 0 {
		return c, w.Desired
	}
	return c, NewEntry(w.Desired.Service, WithPostponed(desired, c.Postponed), w.Actual)
}

func (c ChangeStep) isOver(limit MaxChange, now time.Time) bool {
	return c.Since.IsZero() || now.Sub(c.Since) >= limit.Within
}

// Room returns how many more servers may leave the rotation in the present step, beyond those that the
// members already lack.
func (c ChangeStep) Room(limit MaxChange, members []ipvs.Destination, isTakenOut func(netip.AddrPort) bool, inRotation int, now time.Time) int {
	if c.isOver(limit, now) {
		return limit.Allowed(inRotation) - len(c.Postponed)
	}
	before := Exclude(c.Before, isTakenOut)
	return limit.Allowed(len(before)) - len(RemovedFrom(before, members))
}

// postpone returns the servers that stay in rotation although they are not desired any more, of those that were in
// rotation when the step began. Servers that were removed in this step stay removed. Those that are down leave next, and
// otherwise the lowest address leaves first. The result is sorted by address.
func (m MaxChange) postpone(
	before, present, desired []ipvs.Destination, isDown func(netip.AddrPort) bool,
) []ipvs.Destination {
	room := m.Allowed(len(before))
	var down, others []ipvs.Destination
	for _, undesired := range SortMembers(RemovedFrom(before, desired)) {
		d, _ := Find(present, undesired.Addr)
		switch {
		case d.Weight == 0:
			// The server has left already, and counts towards the limit.
			room--
		case isDown(d.Addr):
			down = append(down, d)
		default:
			others = append(others, d)
		}
	}

	waiting := slices.Concat(down, others)
	leaving := min(len(waiting), max(0, room))
	return SortMembers(waiting[leaving:])
}

// RemovedFrom returns the destinations that are in rotation before, and not in what is desired.
func RemovedFrom(before, desired []ipvs.Destination) (removed []ipvs.Destination) {
	stays := make(map[netip.AddrPort]bool, len(desired))
	for _, d := range desired {
		if d.Weight > 0 {
			stays[d.Addr] = true
		}
	}
	for _, d := range before {
		if d.Weight > 0 && !stays[d.Addr] {
			removed = append(removed, d)
		}
	}
	return removed
}

// WithPostponed returns the desired destinations and those whose removal is postponed.
func WithPostponed(desired, postponed []ipvs.Destination) []ipvs.Destination {
	return Union(SortMembers(slices.Clone(postponed)), desired)
}

// inRotation deletes the destinations without a weight.
func inRotation(all []ipvs.Destination) []ipvs.Destination {
	return slices.DeleteFunc(all, func(d ipvs.Destination) bool { return d.Weight == 0 })
}
