package vrrp

import (
	"math"
	"time"
)

// unknownSilence is so long that the instance listens for another master before it advertises.
const unknownSilence time.Duration = math.MaxInt64

// adopt takes over what an earlier process has left in the kernel. If that includes a VIP, or the wish says that
// the process is master, the holder completes the spec. Otherwise, it removes the leftovers. lastPulse is when that
// process last renewed a VIP, by the kernel's clock.
func (h *holder) adopt(w wish, lastPulse uint32) {
	h.held = w.spec.leftovers(w.links)
	vip, found := firstAddress(h.held)
	if !found && !w.holds {
		h.removeAll()
		return
	}
	h.setHolds(true)
	h.place(w)
	if found {
		h.silence = h.silenceSince(lastPulse, w.spec, vip)
	}
}

// silenceSince returns the time since lastPulse. It reads the kernel's clock from a VIP that has just been renewed.
func (h *holder) silenceSince(lastPulse uint32, spec Spec, vip Address) time.Duration {
	all, err := h.net.read()
	if err != nil {
		return unknownSilence
	}
	carrier := spec.carrier(vip, all, all.get(h.virtual.name))
	present, found := carrier.find(vip.Prefix.Addr())
	if !found {
		return unknownSilence
	}
	return time.Duration(present.renewed-lastPulse) * centisecond
}

// leftovers returns the interface and the addresses of a spec that the kernel has, and the routes and rules that it
// may have.
func (s Spec) leftovers(all links) []setting {
	var found []setting
	v := s.virtualLink(all)
	virtual, hasVirtual := all.byName[v.name]
	if hasVirtual {
		found = append(found, v)
	}
	for _, a := range s.Addresses {
		found = append(found, s.presentOn(a, all, all.get(a.Interface), virtual)...)
		if carrier := s.carrier(a, all, virtual); carrier.exists() {
			found = append(found, s.subnetRoutes(a, carrier)...)
		}
	}
	return append(found, s.routingSettings(all)...)
}

// presentOn returns an address as some interfaces have it. An earlier version of the policy may have declared it with
// another prefix length.
func (s Spec) presentOn(a Address, all links, candidates ...link) []setting {
	var found []setting
	for _, l := range candidates {
		if present, ok := l.find(a.Prefix.Addr()); ok {
			a.Prefix = present.prefix
			found = append(found, s.addressOn(a, l, all))
		}
	}
	return found
}

func firstAddress(all []setting) (Address, bool) {
	for _, s := range all {
		if a, isAddress := s.(address); isAddress {
			return a.Address, true
		}
	}
	return Address{}, false
}
