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

// addVirtualLink gives the interface no address of its own, so that it is silent if a crash leaves it behind.
// In bridge mode, the parent still gets the broadcasts of another director with the same MAC. One that
// keepalived has left is in private mode, and is changed in place.
func (n *linux) addVirtualLink(v virtualLink) error {
	l, err := n.lookUp(v.name)
	if err != nil || l.up && l.macvlan.bridged {
		return err
	}
	if !l.macvlan.bridged {
		info := &rtnetlink.LinkInfo{Kind: "macvlan", Data: &driver.Macvlan{Mode: new(driver.MacvlanModeBridge)}}
		m := &rtnetlink.LinkMessage{Attributes: &rtnetlink.LinkAttributes{Name: v.name, Info: info}}
		if l.index == 0 {
			m.Attributes.Address, m.Attributes.Type = v.mac[:], uint32(v.parent)
		}
		if _, err := n.request(unix.RTM_NEWLINK, netlink.Create|netlink.Acknowledge, m); err != nil {
			return err
		}
	}
	named := &rtnetlink.LinkAttributes{Name: v.name}
	mode := netlink.Attribute{Type: unix.IFLA_INET6_ADDR_GEN_MODE, Data: []byte{noLinkLocal}}
	n.request(unix.RTM_SETLINK, netlink.Acknowledge, &rtnetlink.LinkMessage{Attributes: named}, nest(mode, unix.AF_INET6, unix.IFLA_AF_SPEC)) // it fails without IPv6
	_, err = n.request(unix.RTM_SETLINK, netlink.Acknowledge, &rtnetlink.LinkMessage{Flags: unix.IFF_UP, Change: unix.IFF_UP, Attributes: named})
	return err
}

// raise writes through netlink, because /proc/sys is read-only in a container.
func (n *linux) raise(l link, o linkOption, value uint32) error {
	text, _ := os.ReadFile(filepath.Join("/proc/sys/net/ipv4/conf", l.name, o.name)) // without it, the option is set
	if current, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil && current >= int(value) {
		return nil
	}
	option := netlink.Attribute{Type: o.id, Data: binary.NativeEndian.AppendUint32(nil, value)}
	_, err := n.request(unix.RTM_SETLINK, netlink.Acknowledge, &rtnetlink.LinkMessage{Index: uint32(l.index)},
		nest(option, unix.IFLA_INET_CONF, unix.AF_INET, unix.IFLA_AF_SPEC))
	return err
}

// nest wraps a small attribute in others, from the inside out.
func nest(a netlink.Attribute, types ...uint16) netlink.Attribute {
	for _, outer := range types {
		data, _ := netlink.MarshalAttributes([]netlink.Attribute{a}) // only a length can be wrong
		a = netlink.Attribute{Type: outer | netlink.Nested, Data: data}
	}
	return a
}
