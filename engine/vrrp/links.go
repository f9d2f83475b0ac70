package vrrp

import (
	"bytes"
	"net"
	"net/netip"
	"slices"
)

// links are the network interfaces at one moment. They never change.
type links struct {
	byName map[string]link
	other  link // stands for every other name; zero on a real host
}

// A link is a network interface. The zero link does not exist.
type link struct {
	name    string
	index   int
	up      bool // and it has a carrier
	mtu     uint32
	mac     net.HardwareAddr
	macvlan macvlan // zero for every other kind
	addrs   []assigned
	changes int // that the kernel has reported, such as a new carrier or another active port of a bond
}

// A macvlan is what an interface of that kind has besides.
type macvlan struct {
	parent  int // 0 if it is in another network namespace
	bridged bool
}

type assigned struct {
	prefix  netip.Prefix
	renewed uint32 // in hundredths of a second, by a clock of the kernel
}

func (all links) get(name string) link {
	if l, ok := all.byName[name]; ok {
		return l
	}
	return all.other
}

// trouble returns why an interface cannot be used, or "".
func (all links) trouble(name string) string {
	switch l := all.get(name); {
	case l.index == 0:
		return "there is no interface " + name
	case !l.up:
		return "interface " + name + " is down"
	}
	return ""
}

// isOwn reports whether a hardware address belongs to this director alone. All its interfaces in one network
// answer for all its addresses.
func (all links) isOwn(mac net.HardwareAddr) bool {
	for _, l := range all.byName {
		if bytes.Equal(l.mac, mac) {
			return !isVirtualMAC(mac)
		}
	}
	return false
}

// findMacvlan returns the name of an interface on a parent that has a hardware address, or "". Of several, it
// always returns the same.
func (all links) findMacvlan(parent int, mac net.HardwareAddr) (found string) {
	for name, l := range all.byName {
		if parent != 0 && l.macvlan.parent == parent && bytes.Equal(l.mac, mac) && (found == "" || name < found) {
			found = name
		}
	}
	return found
}

// lastRenewal returns when one of some addresses was last renewed, by the kernel's clock, which wraps around.
func (all links) lastRenewal(of map[netip.Addr]bool) (last uint32) {
	found := false
	for _, l := range all.byName {
		for _, a := range l.addrs {
			if of[a.prefix.Addr()] && (!found || int32(a.renewed-last) > 0) {
				last, found = a.renewed, true
			}
		}
	}
	return last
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

// source returns the director's own address on a link: the one in peers, or else the first that reaches them
// and is not among the virtual ones.
func (s Spec) source(l link, virtual map[netip.Addr]bool) (found netip.Addr) {
	local, is6 := len(s.Peers) == 0 || s.Peers[0].IsLinkLocalUnicast(), s.is6()
	for _, a := range l.addrs {
		ip := a.prefix.Addr()
		if slices.Contains(s.Peers, ip) {
			return ip
		}
		if !found.IsValid() && ip.Is6() == is6 && (ip.Is4() || ip.IsLinkLocalUnicast() == local) && !virtual[ip] {
			found = ip
		}
	}
	return found
}
