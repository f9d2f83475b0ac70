package model

import (
	"net/netip"
	"slices"

	"luavs/ipvs"
	"luavs/ipvs/sorrypage"
)

// IsDeclaredSorry reports whether an address is that of a declared sorry server or of the sorry page. Such an address
// can be in the kernel's table without ever having been a server.
func (s *Service) IsDeclaredSorry(addr netip.AddrPort) bool {
	return s.IsSorryServer(addr) || s.IsSorryPage(addr)
}

// IsSorryServer reports whether an address is that of a declared sorry server. The list is in the order of the policy,
// so it allows no binary search.
func (s *Service) IsSorryServer(addr netip.AddrPort) bool {
	return slices.ContainsFunc(s.SorryServers, func(d ipvs.Destination) bool { return d.Addr == addr })
}

// IsSorryPage reports whether an address is that of the virtual server's sorry page.
func (s *Service) IsSorryPage(addr netip.AddrPort) bool {
	return s.SorryPage != nil && addr == sorrypage.Destination(s.Spec.ServiceKey).Addr
}
