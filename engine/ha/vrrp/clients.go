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
	var withAddress []Status
	for _, s := range all {
		if s.Has(addr) {
			withAddress = append(withAddress, s)
		}
	}
	if len(withAddress) > 0 {
		return withAddress
	}
	return slices.DeleteFunc(slices.Clone(all), func(s Status) bool { return s.ID == 0 })
}

// ByAddress returns the VIPs that have each address, in their order. It spares a search for each of many addresses.
func ByAddress(all []Status) map[netip.Addr][]Status {
	index := map[netip.Addr][]Status{}
	for i, s := range all {
		for _, a := range s.Addresses {
			addr := a.Prefix.Addr()
			if others := index[addr]; others != nil {
				index[addr] = append(others, s)
			} else {
				// Nearly every address has one VIP, which then need not be copied.
				index[addr] = slices.Clip(all[i : i+1])
			}
		}
	}
	return index
}
