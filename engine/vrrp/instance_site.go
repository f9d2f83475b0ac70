package vrrp

import (
	"cmp"
	"net/netip"
	"slices"
)

// A site is what the interfaces mean for an instance.
type site struct {
	down string     // why an interface of an address cannot be used
	mute string     // why that of the adverts cannot
	self netip.Addr // from which adverts are sent; the last one while there is none

	lacksOwnAddress bool // the interface of the adverts works, and has only addresses that are declared as virtual
}

// survey brings the site up to date. No address in virtual is the director's own.
func (in *instance) survey(all links, virtual map[netip.Addr]bool) {
	spec := in.Spec
	s := site{self: in.site.self}
	for _, a := range spec.Addresses {
		if a.Interface != spec.Interface || !spec.IgnoresLink {
			s.down = cmp.Or(s.down, all.trouble(a.Interface))
		}
	}
	if spec.ID != 0 {
		s.mute = all.trouble(spec.Interface)
	}
	if l := all.get(spec.Interface); spec.ID != 0 && l.up {
		self := spec.source(l, virtual)
		s.self = cmp.Or(self, s.self)
		if !self.IsValid() {
			s.mute = "interface " + spec.Interface + " has no source address for advertisements"
			s.lacksOwnAddress = slices.ContainsFunc(spec.Advertised(), l.has)
		}
	}
	in.site = s
}

// isAffected reports whether the kernel or the neighbours may have lost something of a spec between two
// readings of the interfaces.
func (s Spec) isAffected(before, after links) bool {
	differs := func(name string) bool {
		a, b := before.get(name), after.get(name)
		return a.index != b.index || a.up != b.up || a.changes != b.changes
	}
	virtual := s.virtualLink(after).name
	for _, a := range s.Addresses {
		had := s.carrier(a, before, before.get(virtual)).has(a.Prefix.Addr())
		has := s.carrier(a, after, after.get(virtual)).has(a.Prefix.Addr())
		if had && !has || differs(a.Interface) {
			return true
		}
	}
	return slices.ContainsFunc(s.Routes, func(r Route) bool { return differs(r.Interface) })
}
