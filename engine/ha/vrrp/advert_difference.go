package vrrp

import (
	"fmt"
	"net/netip"
	"slices"

	"luavs/internal/textfmt"
)

// difference describes a setting in which the sender of a valid advert differs from this director, or returns "".
// LuaVS accepts such adverts, but other programs drop ours because of the difference.
func (s Spec) difference(p packet, a advert) string {
	const peersRemedy = "set peers on both or on neither"
	switch {
	case a.every != s.Every:
		return fmt.Sprintf("%v advertises every %v, and this director every %v; set the same interval on both",
			a.from, a.every, s.Every)
	case s.isUnicast() && p.to.IsMulticast():
		return fmt.Sprintf("%v advertises by multicast, and this director by unicast; %s", a.from, peersRemedy)
	case !s.isUnicast() && !p.to.IsMulticast():
		return fmt.Sprintf("%v advertises by unicast, and this director by multicast; %s", a.from, peersRemedy)
	case !s.isUnicast() && p.to != s.multicast():
		return fmt.Sprintf("%v advertises to %v, and this director to %v; set the same multicast group on both",
			a.from, p.to, s.multicast())
	case !p.hasChecksum(s.Checksum):
		return fmt.Sprintf("%v does not use the checksum %q, as this director does; set the same checksum on both",
			a.from, s.Checksum)
	}
	return s.addressDifference(p)
}

// addressDifference names the addresses that only one of two directors would hold as master, or returns "".
func (s Spec) addressDifference(p packet) string {
	const (
		maxShown = 5
		remedy   = "declare the same addresses on both, or a failover loses some"
	)
	ours := s.Advertised()
	theirs := p.addresses()
	if slices.Equal(ours, theirs) {
		return ""
	}

	onlyOurs := slices.DeleteFunc(ours, func(ip netip.Addr) bool { return slices.Contains(theirs, ip) })
	onlyTheirs := slices.DeleteFunc(theirs, s.has)
	if len(onlyTheirs) > 0 {
		list := textfmt.ShortList(onlyTheirs, maxShown, ", ")
		return fmt.Sprintf("%v advertises %s, which this director lacks; %s", p.from, list, remedy)
	}
	if len(onlyOurs) > 0 {
		list := textfmt.ShortList(onlyOurs, maxShown, ", ")
		return fmt.Sprintf("%v does not advertise %s, which this director has; %s", p.from, list, remedy)
	}
	return ""
}
