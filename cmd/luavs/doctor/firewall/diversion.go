package firewall

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"luavs/ipvs"
)

// DivertedTo returns the DNAT rules that may send the packets of other hosts to an address.
func (rs Ruleset) DivertedTo(at ipvs.ServiceKey) []*Rule {
	entries := slices.DeleteFunc(slices.Clone(rs), func(c *Chain) bool { return c.hook != Prerouting || !c.nat })
	return slices.DeleteFunc(entries.rules(at.Family), func(r *Rule) bool { return !r.divertsTo(at) })
}

// NamesNewAddress reports whether a DNAT rule says to which address it sends packets. A redirect does not.
func (r *Rule) NamesNewAddress() bool { return r.newAddress.IsValid() }

// divertsTo takes the parts of the destination that a rule leaves as they are from its conditions.
func (r *Rule) divertsTo(at ipvs.ServiceKey) bool {
	allows := func(f field) bool {
		p := Packet{Protocol: at.Protocol, To: at.Addr, AnyPort: true}
		return !slices.ContainsFunc(r.conditions, func(c condition) bool { return c.field == f && c.holds(p) == no })
	}
	keepsAddress := !r.NamesNewAddress() && r.newPort != 0 && allows(destination)
	toAddress := r.newAddress == at.Addr.Addr() || keepsAddress
	keepsPort := r.newPort == 0 && allows(destinationPort)
	toPort := r.newPort == at.Addr.Port() || keepsPort
	return r.Action == DNAT && allows(protocol) && toAddress && toPort
}

// parseNewDestination parses ADDR, ADDR:PORT, :PORT or PORT. A range stays unknown.
func (r *Rule) parseNewDestination(text string) {
	if both, err := netip.ParseAddrPort(text); err == nil {
		r.newAddress, r.newPort = both.Addr(), both.Port()
		return
	}
	r.newAddress, _ = netip.ParseAddr(strings.Trim(text, "[]"))
	if port, err := strconv.ParseUint(strings.TrimPrefix(text, ":"), 10, 16); err == nil {
		r.newPort = uint16(port)
	}
}
