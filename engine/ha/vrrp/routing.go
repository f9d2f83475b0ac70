package vrrp

import (
	"fmt"
	"net/netip"
)

// A Route is a route that only the master has. All but To may be zero.
type Route struct {
	To        netip.Prefix
	Via       netip.Addr
	Source    netip.Addr
	Interface string
	Table     uint32 // zero: main
	Metric    uint32
	Blackhole bool
	OnLink    bool // Via is on Interface, although no subnet there contains it
}

// String returns a text such as "route 10.2.0.0/24".
func (r Route) String() string { return fmt.Sprintf("route %v", r.To) }

// A Rule is a routing rule that only the master has. From and To are of one family; the prefix of length 0
// matches every address.
type Rule struct {
	From, To  netip.Prefix
	Interface string // on which packets arrive; empty: any
	Mark      uint32 // zero: any
	Table     uint32
	Priority  uint32
}

// String returns a text such as "rule from 10.0.0.1/32 to 0.0.0.0/0".
func (r Rule) String() string { return fmt.Sprintf("rule from %v to %v", r.From, r.To) }
