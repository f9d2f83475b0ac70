package proxy

import (
	"fmt"
	"net/netip"
	"strings"

	"luavs/ipvs"
)

// IPVS takes packets before any socket gets them, and its table survives a change of the data plane. The proxy only
// reports such a rival, because it may belong to another program.

// ipvsServices has the TCP and UDP services of the kernel, as [nameInIPVS] spells them.
type ipvsServices map[string]bool

func readIPVS() ipvsServices {
	const protocolColumn, addressColumn = 0, 1
	found := ipvsServices{}
	for row := range rowsOf("ip_vs", addressColumn+1) {
		protocol := row[protocolColumn]
		if protocol == "TCP" || protocol == "UDP" {
			found[strings.ToLower(protocol+" "+row[addressColumn])] = true
		}
	}
	return found
}

func nameInIPVS(key ipvs.ServiceKey) string {
	ip, port := key.Addr.Addr(), key.Addr.Port()
	if ip.Is6() {
		return fmt.Sprintf("%v [%s]:%04x", key.Protocol, ip.StringExpanded(), port)
	}
	return fmt.Sprintf("%v %x:%04x", key.Protocol, ip.AsSlice(), port)
}

// rivalOf returns the service of the kernel that takes the clients from the listeners of one of the proxy.
func (all ipvsServices) rivalOf(key ipvs.ServiceKey, listeners []*listener) (rival ipvs.ServiceKey, found bool) {
	const everyPort = 0
	for _, l := range listeners {
		ip := l.addr.Addr()
		if ip.IsUnspecified() {
			ip = key.Addr.Addr()
		}
		for _, port := range []uint16{l.addr.Port(), everyPort} {
			rival = ipvs.AddrKey(key.Protocol, netip.AddrPortFrom(ip, port))
			if len(all) > 0 && all[nameInIPVS(rival)] {
				return rival, true
			}
		}
	}
	return ipvs.ServiceKey{}, false
}

// deleteCommand quotes the address, because a shell would expand the brackets of IPv6.
func deleteCommand(key ipvs.ServiceKey) string {
	if key.Protocol == ipvs.UDP {
		return fmt.Sprintf("ipvsadm -D -u '%v'", key.Addr)
	}
	return fmt.Sprintf("ipvsadm -D -t '%v'", key.Addr)
}
