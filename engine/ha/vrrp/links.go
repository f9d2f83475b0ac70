package vrrp

import (
	"bytes"
	"net"
	"net/netip"
	"slices"
)

// links is an immutable snapshot of the network interfaces.
type links struct {
	byName map[string]link

	// other stands for every name that is not in the map. It is zero except in a simulation.
	other link
}

// A link is a network interface. The zero link does not exist.
type link struct {
	name  string
	index int
	mtu   uint32
	mac   net.HardwareAddr
	addrs []assigned

	// up is true if the interface is enabled and has a carrier.
	up bool

	// macvlan is zero for every other kind of interface.
	macvlan macvlan

	// changes counts the kernel's notifications, such as for a new carrier or another active port of a bond.
	changes int
}

// A macvlan has the settings that are specific to an interface of that kind.
type macvlan struct {
	// parent is the index of the underlying interface, or 0 if that is in another network namespace.
	parent  int
	bridged bool
}

// An assigned is an address that an interface has.
type assigned struct {
	prefix netip.Prefix

	// renewed is when the address was last added, in hundredths of a second by a clock of the kernel.
	renewed uint32
}

func (all links) get(name string) link {
	if l, ok := all.byName[name]; ok {
		return l
	}
	return all.other
}

// trouble returns why an interface cannot be used, or "".
func (all links) trouble(name string) string {
	l := all.get(name)
	if !l.exists() {
		return "there is no interface " + name
	}
	if !l.up {
		return "interface " + name + " is down"
	}
	return ""
}

// isOwn reports whether a MAC belongs to this director and to no other. A director with two interfaces in one network
// answers its own probes.
func (all links) isOwn(mac net.HardwareAddr) bool {
	for _, l := range all.byName {
		if bytes.Equal(l.mac, mac) {
			return !isVirtualMAC(mac)
		}
	}
	return false
}

// findMacvlan returns the name of the macvlan with a parent and a MAC, or "". Of several, it returns the first by name.
func (all links) findMacvlan(parent int, mac net.HardwareAddr) string {
	if parent == 0 {
		return ""
	}
	first := ""
	for name, l := range all.byName {
		matches := l.macvlan.parent == parent && bytes.Equal(l.mac, mac)
		comesFirst := first == "" || name < first
		if matches && comesFirst {
			first = name
		}
	}
	return first
}

// lastRenewal returns when any of the VIPs was last renewed, by the kernel's clock. It returns 0 if none is present.
func (all links) lastRenewal(vips map[netip.Addr]bool) uint32 {
	var last uint32
	found := false
	for _, l := range all.byName {
		for _, a := range l.addrs {
			// The signed difference stays right when the clock wraps around.
			isLatest := !found || int32(a.renewed-last) > 0
			if vips[a.prefix.Addr()] && isLatest {
				last = a.renewed
				found = true
			}
		}
	}
	return last
}

func (l link) exists() bool { return l.index != 0 }

// hasNeighbours is false for an interface without a MAC, such as a tunnel.
func (l link) hasNeighbours() bool { return len(l.mac) == macSize }

// hasChangedSince compares two readings of an interface, apart from its addresses.
func (l link) hasChangedSince(old link) bool {
	return l.index != old.index || l.up != old.up || l.changes != old.changes
}

// firstIPv4 returns the primary IPv4 address, or the zero address.
func (l link) firstIPv4() netip.Addr {
	for _, a := range l.addrs {
		if a.prefix.Addr().Is4() {
			return a.prefix.Addr()
		}
	}
	return netip.Addr{}
}

// hasWiderSubnetThan reports whether the subnet of another address contains that of a prefix, and more. An equal subnet
// does not count: the kernel adds no second route for it, and two VIPs must not rely on each other's.
func (l link) hasWiderSubnetThan(p netip.Prefix) bool {
	return slices.ContainsFunc(l.addrs, func(a assigned) bool {
		return a.prefix.Addr() != p.Addr() && a.prefix.Bits() < p.Bits() && a.prefix.Contains(p.Addr())
	})
}

func (l link) find(ip netip.Addr) (assigned, bool) {
	i := slices.IndexFunc(l.addrs, func(a assigned) bool { return a.prefix.Addr() == ip })
	if i < 0 {
		return assigned{}, false
	}
	return l.addrs[i], true
}

func (l link) has(ip netip.Addr) bool {
	_, found := l.find(ip)
	return found
}
