package doctor

import (
	"net/netip"
	"slices"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/ipvs"
)

// A Site is what a director should serve.
type Site struct {
	Services []Service

	// Proxied are the virtual servers of the built-in proxy. No rule about IPVS applies to them.
	Proxied []Service

	// Floating has the addresses that vrrp and announce manage: true while this director is known to be
	// their master.
	Floating map[netip.Addr]bool

	// Elected has those of them that vrrp manages.
	Elected map[netip.Addr]bool

	// Vacant has those for which the daemon finds no master. Only an inspection uses it.
	Vacant map[netip.Addr]bool

	// Routers are the declarations of vrrp and announce, and SharePeers are the directors that share lists, including
	// this one. Only an inspection uses them.
	Routers    []vrrp.Spec
	SharePeers []netip.AddrPort

	// Clients are addresses that the operator expects to be served. Without any, the rules speak of a
	// client behind the default route.
	Clients []netip.Addr

	// Past is what the daemon has seen work. It is empty for a doctor without a daemon.
	Past Past
}

// A Service is a virtual server.
type Service struct {
	Name string
	ipvs.Service
	Servers []ipvs.Destination // with weight 0 if they get no clients
	Load    Load
	Silence problem.Silence

	// HasFTPCheck is true if a server has check.ftp. Only an inspection sets it.
	HasFTPCheck bool
}

// needsIPVS is false if the built-in proxy serves all virtual servers.
func (site Site) needsIPVS() bool { return len(site.Services) > 0 || len(site.Proxied) == 0 }

// isBackup reports whether LuaVS manages addresses, and this director is the master of none.
func (site Site) isBackup() bool {
	for _, isMaster := range site.Floating {
		if isMaster {
			return false
		}
	}
	return len(site.Floating) > 0
}

// omitsFromVRRP reports whether a vrrp moves other addresses, but neither it nor an announce has this one.
func (site Site) omitsFromVRRP(vip netip.Addr) bool {
	_, isFloating := site.Floating[vip]
	if isFloating || !vip.IsValid() {
		return false
	}
	for _, isElected := range site.Elected {
		if isElected {
			return true
		}
	}
	return false
}

// vipsOf returns the VIP of a virtual server or, for a firewall mark, those that its rules named when they last existed.
func (site Site) vipsOf(s Service) []netip.Addr {
	if s.FWMark != 0 {
		return site.Past[needOfMark(s.ServiceKey)].VIPs
	}
	return []netip.Addr{s.Addr.Addr()}
}

// servesWithoutNAT reports whether a server responds from a VIP, which it cannot do through the director.
func (site Site) servesWithoutNAT(host netip.Addr) bool {
	isSuch := func(d ipvs.Destination) bool { return d.Addr.Addr() == host && d.Forward != ipvs.NAT }
	return slices.ContainsFunc(site.Services, func(s Service) bool { return slices.ContainsFunc(s.Servers, isSuch) })
}
