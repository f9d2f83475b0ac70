package vrrp

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/jsimonetti/rtnetlink/v2"
	"github.com/jsimonetti/rtnetlink/v2/driver"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// noLinkLocal is IN6_ADDR_GEN_MODE_NONE.
const noLinkLocal = 1

// addVirtualLink creates or adopts the interface with the virtual MAC, and brings it up.
func (n *linux) addVirtualLink(v virtualLink) error {
	present, err := n.lookUp(v.name)
	if err != nil {
		return err
	}
	if present.up && present.macvlan.bridged {
		return nil
	}
	if !present.macvlan.bridged {
		if err := n.change(unix.RTM_NEWLINK, netlink.Create, v.message(present)); err != nil {
			return err
		}
	}
	n.disableLinkLocal(v.name)

	enable := linkMessage(v.name)
	enable.Flags = unix.IFF_UP
	enable.Change = unix.IFF_UP
	return n.change(unix.RTM_SETLINK, 0, enable)
}

// message asks for a macvlan in bridge mode, in which the parent still gets the broadcasts of another director with the
// same MAC. One that keepalived has left is in private mode, and is changed in place.
func (v virtualLink) message(present link) *rtnetlink.LinkMessage {
	m := linkMessage(v.name)
	bridged := &driver.Macvlan{Mode: new(driver.MacvlanModeBridge)}
	m.Attributes.Info = &rtnetlink.LinkInfo{Kind: macvlanKind, Data: bridged}
	if !present.exists() {
		m.Attributes.Address = v.mac[:]
		m.Attributes.Type = uint32(v.parent) // Type is rtnetlink's name for IFLA_LINK.
	}
	return m
}

// disableLinkLocal keeps an interface from getting an address of its own, so that it is silent if a crash leaves it
// behind. The request fails on a host without IPv6, which does not need it.
func (n *linux) disableLinkLocal(name string) {
	mode := netlink.Attribute{Type: unix.IFLA_INET6_ADDR_GEN_MODE, Data: []byte{noLinkLocal}}
	n.change(unix.RTM_SETLINK, 0, linkMessage(name), nest(mode, unix.AF_INET6, unix.IFLA_AF_SPEC))
}

// raise writes through netlink, because /proc/sys is read-only in a container.
func (n *linux) raise(l link, o linkOption, value uint32) error {
	current, err := readOption(l, o)
	if err == nil && current >= int(value) {
		return nil
	}
	option := netlink.Attribute{Type: o.id, Data: binary.NativeEndian.AppendUint32(nil, value)}
	nested := nest(option, unix.IFLA_INET_CONF, unix.AF_INET, unix.IFLA_AF_SPEC)
	return n.change(unix.RTM_SETLINK, 0, &rtnetlink.LinkMessage{Index: uint32(l.index)}, nested)
}

func readOption(l link, o linkOption) (int, error) {
	text, err := os.ReadFile(filepath.Join("/proc/sys/net/ipv4/conf", l.name, o.name))
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(strings.TrimSpace(string(text)))
}

// nest wraps an attribute in others, from the inside out. It must be small, so that encoding it cannot fail.
func nest(a netlink.Attribute, types ...uint16) netlink.Attribute {
	for _, outer := range types {
		data, _ := netlink.MarshalAttributes([]netlink.Attribute{a})
		a = netlink.Attribute{Type: outer | netlink.Nested, Data: data}
	}
	return a
}
