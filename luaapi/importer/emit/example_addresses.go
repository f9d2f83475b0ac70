package emit

import (
	"net/netip"

	"luavs/ipvs"
)

// This file supplies addresses that stand in for those that an importer cannot read, so that the rest of a virtual
// server still reaches the policy. They are reserved for documentation, so no client uses them.

// ExampleAddresses hands out a different address each time, so that two stand-ins do not conflict. The zero value is
// ready for use.
type ExampleAddresses struct{ last map[ipvs.Family]netip.Addr }

// Next returns an address of a family. It is never 192.0.2.1, which stands for a wildcard.
func (a *ExampleAddresses) Next(family ipvs.Family) netip.Addr {
	if a.last == nil {
		a.last = map[ipvs.Family]netip.Addr{ipvs.INET: netip.MustParseAddr("192.0.2.1"), ipvs.INET6: netip.MustParseAddr("2001:db8::1")}
	}
	a.last[family] = a.last[family].Next()
	return a.last[family]
}

// ExamplePort stands in for a port that cannot be read.
const ExamplePort = 80
