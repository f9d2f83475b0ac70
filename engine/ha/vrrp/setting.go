package vrrp

import (
	"bytes"
	"cmp"
	"fmt"
	"net"
)

// A setting is something that a master has in the kernel: a virtualLink, an address, a route or a [Rule]. All
// are comparable.
type setting interface{ fmt.Stringer }

// An address is an [Address] on the interface that carries it.
type address struct {
	Address
	index int

	// metric is that of the route which the kernel adds for the subnet of an IPv4 address.
	metric uint32

	// omitsRoute is true if the kernel must not add that route.
	omitsRoute bool
}

// A route is a [Route] with the index of its interface, if it has one.
type route struct {
	Route
	index int
}

// A virtualLink is a macvlan interface with the virtual MAC of a spec.
type virtualLink struct {
	name   string
	parent int
	mac    [macSize]byte
}

func (v virtualLink) String() string { return "interface " + v.name + " for the virtual MAC" }

// A linkOption is a sysctl below net.ipv4.conf, with the number IPV4_DEVCONF_* that it has in netlink.
type linkOption struct {
	name string
	id   uint16
}

var (
	rpFilter           = linkOption{"rp_filter", 8}
	arpAnnounce        = linkOption{"arp_announce", 18}
	arpIgnore          = linkOption{"arp_ignore", 19}
	promoteSecondaries = linkOption{"promote_secondaries", 20}
)

// subnetMetric, plus the id, keeps the route to the subnet of a VIP behind those of the host, and apart from those of
// other specs.
const subnetMetric = 4096

// A virtual MAC consists of virtualMACPrefix, a byte for the address family, and the ID; see section 7.3 of RFC 9568.
var virtualMACPrefix = []byte{0, 0, 0x5e, 0}

const (
	virtualMACFamily4 = 1
	virtualMACFamily6 = 2
)

func virtualMAC(family, id uint8) [macSize]byte {
	var mac [macSize]byte
	prefixSize := copy(mac[:], virtualMACPrefix)
	copy(mac[prefixSize:], []byte{family, id})
	return mac
}

func isVirtualMAC(mac net.HardwareAddr) bool { return bytes.HasPrefix(mac, virtualMACPrefix) }

// virtualLink returns the interface that the spec has with [Spec.VirtualMAC].
func (s Spec) virtualLink(all links) virtualLink {
	v := virtualLink{parent: all.get(s.Interface).index}
	if s.is6() {
		v.name = fmt.Sprintf("vrrp6.%d.%x", s.ID, v.parent)
		v.mac = virtualMAC(virtualMACFamily6, s.ID)
	} else {
		v.name = fmt.Sprintf("vrrp4.%d.%x", s.ID, v.parent)
		v.mac = virtualMAC(virtualMACFamily4, s.ID)
	}

	_, exists := all.byName[v.name]
	if s.VirtualMAC && !exists {
		// keepalived may have left one under another name, and the kernel allows the address only once.
		v.name = cmp.Or(all.findMacvlan(v.parent, v.mac[:]), v.name)
	}
	return v
}

func (s Spec) isOnVirtualLink(a Address) bool { return s.VirtualMAC && a.Interface == s.Interface }

// carrier returns the interface that should have an address.
func (s Spec) carrier(a Address, all links, virtual link) link {
	if s.isOnVirtualLink(a) {
		return virtual
	}
	return all.get(a.Interface)
}

// addressOn returns the setting for an address on its carrier. On the interface with the virtual MAC, the kernel adds a
// second route to the subnet. If that won, the host would connect from the VIP, and a strict reverse path filter would
// drop all that the subnet sends to the parent, including adverts. The route to a part of the host's own subnet would
// win with any metric, so it is left out.
func (s Spec) addressOn(a Address, carrier link, all links) address {
	placed := address{Address: a, index: carrier.index}
	hasRoute := a.Prefix.Addr().Is4() && !a.Prefix.IsSingleIP()
	placed.omitsRoute = hasRoute && all.get(a.Interface).hasWiderSubnetThan(a.Prefix)
	if s.isOnVirtualLink(a) && a.Prefix.Addr().Is4() {
		placed.metric = subnetMetric + uint32(s.ID)
	}
	return placed
}

// subnetRoutes returns the route that an IPv6 address needs, if it has a subnet. The kernel's own one would
// expire with the address, even if the host needs it too.
func (s Spec) subnetRoutes(a Address, carrier link) []setting {
	if a.Prefix.Addr().Is4() || a.Prefix.IsSingleIP() {
		return nil
	}
	toSubnet := Route{To: a.Prefix.Masked(), Metric: subnetMetric + uint32(s.ID)}
	return []setting{route{Route: toSubnet, index: carrier.index}}
}

// routingSettings returns the routes whose interfaces exist, and the rules.
func (s Spec) routingSettings(all links) (found []setting) {
	for _, r := range s.Routes {
		if r.Interface == "" {
			found = append(found, route{Route: r})
		} else if l := all.get(r.Interface); l.exists() {
			found = append(found, route{Route: r, index: l.index})
		}
	}
	for _, r := range s.Rules {
		found = append(found, r)
	}
	return found
}
