package vrrp

import (
	"net/netip"
	"slices"
)

// Has reports whether an address is one of the VIPs.
func (s Status) Has(addr netip.Addr) bool {
	return slices.ContainsFunc(s.Addresses, func(a Address) bool { return a.Prefix.Addr() == addr })
}

// BackupOf returns the VIP through which the clients of an address reach another director. It returns false if they may
// reach this one.
func BackupOf(all []Status, addr netip.Addr) (Status, bool) {
	vips := InFrontOf(all, addr)
	isMaster := slices.ContainsFunc(vips, func(s Status) bool { return s.State == Master })
	if len(vips) == 0 || isMaster {
		return Status{}, false
	}
	return vips[0], true
}

// InFrontOf returns the VIPs through which the clients of an address may arrive. An address that no VIP has, such
// as the zero address of an fwmark service, may be behind any vrrp.
func InFrontOf(all []Status, addr netip.Addr) []Status {
	var withAddress, withVRRP []Status
	for _, s := range all {
		if s.Has(addr) {
			withAddress = append(withAddress, s)
		} else if s.ID != 0 {
			withVRRP = append(withVRRP, s)
		}
	}
	if len(withAddress) > 0 {
		return withAddress
	}
	return withVRRP
}
