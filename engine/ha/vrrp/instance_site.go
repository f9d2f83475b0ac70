package vrrp

import (
	"net/netip"
	"slices"
)

// A site is what the state of the interfaces means for an instance.
type site struct {
	// addressTrouble says why the interface of a VIP cannot be used, and advertTrouble why that of the adverts cannot.
	addressTrouble string
	advertTrouble  string

	// self is the source address of adverts. While the interface has none, it keeps its last value.
	self netip.Addr

	// lacksOwnAddress is true if the interface of the adverts has only addresses that are declared as VIPs.
	lacksOwnAddress bool
}

// update follows a new spec, or a new reading of the interfaces. vips has the addresses of all instances.
func (s *site) update(spec Spec, all links, vips map[netip.Addr]bool) {
	*s = site{self: s.self, addressTrouble: spec.addressTrouble(all)}
	if !spec.usesVRRP() {
		return
	}
	s.advertTrouble = all.trouble(spec.Interface)
	l := all.get(spec.Interface)
	self := spec.source(l, vips)
	s.lacksOwnAddress = !self.IsValid() && slices.ContainsFunc(spec.Advertised(), l.has)
	if !l.up {
		return
	}

	if !self.IsValid() {
		s.advertTrouble = "interface " + spec.Interface + " has no source address for advertisements"
		return
	}
	s.self = self
}

// addressTrouble returns why the interface of a VIP cannot be used, or "".
func (s Spec) addressTrouble(all links) string {
	for _, a := range s.Addresses {
		if s.IgnoresLink && a.Interface == s.Interface {
			continue
		}
		if trouble := all.trouble(a.Interface); trouble != "" {
			return trouble
		}
	}
	return ""
}

// source returns the director's own address on an interface, or the zero address. It prefers the one that is listed
// among the peers, and otherwise takes the first that can reach them and is not a VIP.
func (s Spec) source(l link, vips map[netip.Addr]bool) netip.Addr {
	var first netip.Addr
	for _, a := range l.addrs {
		ip := a.prefix.Addr()
		if slices.Contains(s.Peers, ip) {
			return ip
		}
		if !first.IsValid() && !vips[ip] && s.canSendFrom(ip) {
			first = ip
		}
	}
	return first
}

// canSendFrom reports whether an address has the family and the scope of the adverts' destination.
func (s Spec) canSendFrom(ip netip.Addr) bool {
	if !s.is6() {
		return ip.Is4()
	}
	needsLinkLocal := !s.isUnicast() || s.Peers[0].IsLinkLocalUnicast()
	return ip.Is6() && ip.IsLinkLocalUnicast() == needsLinkLocal
}

// isAffected reports whether the kernel or the neighbours may have lost something of a spec between two readings of
// the interfaces.
func (s Spec) isAffected(before, after links) bool {
	hasChanged := func(name string) bool { return after.get(name).hasChangedSince(before.get(name)) }
	virtual := s.virtualLink(after).name
	for _, a := range s.Addresses {
		wasPresent := s.carrier(a, before, before.get(virtual)).has(a.Prefix.Addr())
		isPresent := s.carrier(a, after, after.get(virtual)).has(a.Prefix.Addr())
		isLost := wasPresent && !isPresent
		if isLost || hasChanged(a.Interface) {
			return true
		}
	}
	return slices.ContainsFunc(s.Routes, func(r Route) bool { return hasChanged(r.Interface) })
}
