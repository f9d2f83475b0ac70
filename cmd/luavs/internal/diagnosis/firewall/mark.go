package firewall

import (
	"net/netip"
	"strconv"
	"strings"

	"luavs/ipvs"
)

// A Destination is where marked packets go.
type Destination struct {
	Network netip.Prefix
	Example ipvs.ServiceKey // its protocol and port may be zero
}

// Marked reports whether any rule may set the mark of a service. It also returns where the
// marked packets go, as far as the rules name addresses.
func (rs Ruleset) Marked(key ipvs.ServiceKey) (destinations []Destination, possible bool) {
	for _, r := range rs.rules(key.Family) {
		possible = possible || r.Action == opaque || r.marks && r.mark&^key.FWMark == 0
		if r.mark == key.FWMark {
			destinations = append(destinations, r.destinations(key.Family)...)
		}
	}
	return destinations, possible
}

func (r *Rule) destinations(f ipvs.Family) (all []Destination) {
	var transport ipvs.Protocol
	if values := r.required(protocol); len(values) > 0 {
		transport, _ = ipvs.ParseProtocol(values[0])
	}
	var port uint64
	if values := r.required(destinationPort); len(values) > 0 {
		port, _ = strconv.ParseUint(values[0], 10, 16) // zero for a range, since servers need not use all of it
	}
	for _, value := range r.required(destination) {
		first, _, _ := strings.Cut(value, "/")
		addr, err := netip.ParseAddr(first)
		if err != nil || ipvs.FamilyOf(addr) != f {
			continue
		}
		network, err := netip.ParsePrefix(value)
		if err != nil {
			network = netip.PrefixFrom(addr, addr.BitLen())
		}
		if !network.IsSingleIP() { // the first address is seldom a host's
			addr = addr.Next()
		}
		all = append(all, Destination{Network: network, Example: ipvs.AddrKey(transport, netip.AddrPortFrom(addr, uint16(port)))})
	}
	return all
}
