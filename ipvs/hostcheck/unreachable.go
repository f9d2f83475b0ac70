package hostcheck

import (
	"fmt"
	"net/netip"

	"luavs/internal/textfmt"
	"luavs/ipvs"
)

// maxNamed is how many servers a hint names.
const maxNamed = 3

// ServerHints says which servers of a service get no clients, and what to do.
func ServerHints(of ipvs.Service, servers []ipvs.Destination) (all []string) {
	vip := of.Addr
	loopback := addrsOf(servers, func(d ipvs.Destination) bool {
		return d.Forward == ipvs.NAT && d.Addr.Addr().IsLoopback() && !vip.Addr().IsLoopback()
	})
	if len(loopback) > 0 { // see ip_vs_nat_xmit in net/netfilter/ipvs/ip_vs_xmit.c
		all = append(all, fmt.Sprintf("clients on other machines cannot reach %s: the kernel drops what NAT sends to a loopback address; write an address of this machine, such as %v",
			textfmt.ShortList(loopback, maxNamed, ", "), netip.AddrPortFrom(vip.Addr(), loopback[0].Port())))
	}
	otherPort := addrsOf(servers, func(d ipvs.Destination) bool {
		keepsPort := d.Forward == ipvs.Direct || d.Forward == ipvs.Tunnel
		return keepsPort && of.FWMark == 0 && d.Addr.Port() != vip.Port()
	})
	if len(otherPort) > 0 {
		all = append(all, fmt.Sprintf(`packets for %s arrive at port %d there: only NAT changes the port; write that port, or forward = "nat"`,
			textfmt.ShortList(otherPort, maxNamed, ", "), vip.Port()))
	}
	return all
}

// addrsOf returns the addresses of the servers that a function selects, each once.
func addrsOf(servers []ipvs.Destination, selects func(ipvs.Destination) bool) (all []netip.AddrPort) {
	seen := map[netip.AddrPort]bool{}
	for _, d := range servers {
		if !seen[d.Addr] && selects(d) {
			seen[d.Addr] = true
			all = append(all, d.Addr)
		}
	}
	return all
}
