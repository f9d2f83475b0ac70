package vrrp

import (
	"net/netip"
	"slices"
)

// ElectionOf returns the vrrp whose master is in charge of an address, and false if there is none. That is the vrrp with
// the address, or else the first without addresses, whose handlers move a floating IP. The zero address, which fwmark
// services and monitors have, belongs to the first vrrp.
func ElectionOf(all []Status, addr netip.Addr) (Status, bool) {
	if at := slices.IndexFunc(all, func(s Status) bool { return s.has(addr) }); at >= 0 {
		return all[at], all[at].ID != 0 // an announce elects nobody
	}
	for _, s := range all {
		if s.ID != 0 && (!addr.IsValid() || len(s.Addresses) == 0) {
			return s, true
		}
	}
	return Status{}, false
}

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
