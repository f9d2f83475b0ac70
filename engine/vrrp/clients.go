package vrrp

import (
	"net/netip"
	"slices"
)

func (s Status) has(addr netip.Addr) bool {
	return slices.ContainsFunc(s.Addresses, func(a Address) bool { return a.Prefix.Addr() == addr })
}

// BackupOf returns the VIP through which the clients of an address reach another director, and false if they may
// reach this one. An address that no VIP has, such as the zero one of an fwmark service, may be behind any vrrp.
func BackupOf(all []Status, addr netip.Addr) (Status, bool) {
	var holding, others []Status
	for _, s := range all {
		switch {
		case s.has(addr):
			holding = append(holding, s)
		case s.ID != 0:
			others = append(others, s)
		}
	}
	if len(holding) == 0 {
		holding = others
	}
	if len(holding) == 0 || slices.ContainsFunc(holding, func(s Status) bool { return s.State == Master }) {
		return Status{}, false
	}
	return holding[0], true
}
