package plan

import (
	"net/netip"
	"slices"
	"sort"

	"luavs/ipvs"
)

// Destinations returns the destinations of an entry, without counters.
func Destinations(e *ipvs.Entry) []ipvs.Destination {
	all := make([]ipvs.Destination, len(e.Destinations))
	for i, d := range e.Destinations {
		all[i] = d.Destination
	}
	return all
}

// NewEntry returns an entry of a service and its sorted destinations, with the counters of
// those that the kernel has.
func NewEntry(s ipvs.Service, all []ipvs.Destination, actual *ipvs.Entry) *ipvs.Entry {
	e := &ipvs.Entry{Service: s, Destinations: make([]ipvs.DestinationEntry, len(all))}
	var known []ipvs.DestinationEntry
	if actual != nil {
		e.Stats, known = actual.Stats, actual.Destinations
	}
	for i, d := range all {
		for len(known) > 0 && known[0].Addr.Compare(d.Addr) < 0 {
			known = known[1:]
		}
		if len(known) > 0 && known[0].Addr == d.Addr {
			e.Destinations[i] = known[0]
		}
		e.Destinations[i].Destination = d
	}
	return e
}

// TableOf returns a table with one entry, or an empty one for nil.
func TableOf(e *ipvs.Entry) ipvs.Table {
	if e == nil {
		return nil
	}
	return ipvs.Table{*e}
}

// DestinationAt returns the destination with an address, or nil. The entry may be nil.
func DestinationAt(e *ipvs.Entry, addr netip.AddrPort) *ipvs.DestinationEntry {
	if e == nil {
		return nil
	}
	at, found := sort.Find(len(e.Destinations), func(i int) int { return addr.Compare(e.Destinations[i].Addr) })
	if !found {
		return nil
	}
	return &e.Destinations[at]
}

// HasWeight reports whether the destination with an address is in rotation. The entry may be nil.
func HasWeight(e *ipvs.Entry, addr netip.AddrPort) bool {
	d := DestinationAt(e, addr)
	return d != nil && d.Weight > 0
}

// SameSettings reports whether two entries are equal but for their counters.
func SameSettings(a, b *ipvs.Entry) bool {
	if a == nil || b == nil || a == b {
		return a == b
	}
	return a.Service == b.Service &&
		slices.EqualFunc(a.Destinations, b.Destinations, func(a, b ipvs.DestinationEntry) bool { return a.Destination == b.Destination })
}

// SortMembers sorts destinations by address, in place, as the functions of this package expect them.
func SortMembers(m []ipvs.Destination) []ipvs.Destination {
	slices.SortFunc(m, func(a, b ipvs.Destination) int { return a.Addr.Compare(b.Addr) })
	return m
}

// Has reports whether sorted members have an address.
func Has(members []ipvs.Destination, addr netip.AddrPort) bool {
	_, found := Find(members, addr)
	return found
}

// HasAddr reports whether sorted addresses contain one.
func HasAddr(sorted []netip.AddrPort, addr netip.AddrPort) bool {
	_, found := slices.BinarySearchFunc(sorted, addr, netip.AddrPort.Compare)
	return found
}

// Find returns the one of sorted members that has an address, or the zero Destination.
func Find(members []ipvs.Destination, addr netip.AddrPort) (d ipvs.Destination, found bool) {
	at, found := sort.Find(len(members), func(i int) int { return addr.Compare(members[i].Addr) })
	if found {
		d = members[at]
	}
	return d, found
}

// Union returns sorted members, and those of others whose addresses they do not have.
func Union(members, others []ipvs.Destination) []ipvs.Destination {
	all := append(make([]ipvs.Destination, 0, max(len(members), len(others))), members...)
	for _, d := range others {
		if !Has(members, d.Addr) {
			all = append(all, d)
		}
	}
	return SortMembers(all)
}

// Exclude returns the members without some.
func Exclude(members []ipvs.Destination, some func(netip.AddrPort) bool) []ipvs.Destination {
	return slices.DeleteFunc(slices.Clone(members), func(d ipvs.Destination) bool { return some(d.Addr) })
}
