package vrrp

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"slices"

	"github.com/jsimonetti/rtnetlink/v2"
	"github.com/jsimonetti/rtnetlink/v2/driver"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

func (n *linux) lookUp(name string) (link, error) {
	replies, err := n.request(unix.RTM_GETLINK, 0, &rtnetlink.LinkMessage{Attributes: &rtnetlink.LinkAttributes{Name: name}})
	if errors.Is(err, unix.ENODEV) {
		return link{}, nil
	} else if err != nil || len(replies) == 0 {
		return link{}, err
	}
	return parseLink(replies[0].Data)
}

func (n *linux) read() (links, error) {
	linkReplies, err := n.request(unix.RTM_GETLINK, netlink.Dump, &rtnetlink.LinkMessage{})
	if err != nil {
		return links{}, err
	}
	addressReplies, err := n.request(unix.RTM_GETADDR, netlink.Dump, &rtnetlink.AddressMessage{})
	if err != nil {
		return links{}, err
	}
	addrs := map[int][]assigned{}
	for _, reply := range addressReplies {
		if index, a, usable := parseAddress(reply.Data); usable {
			addrs[index] = append(addrs[index], a)
		}
	}
	all := links{byName: map[string]link{}}
	for _, reply := range linkReplies {
		l, err := parseLink(reply.Data)
		if err != nil {
			return links{}, err
		}
		l.addrs = addrs[l.index]
		all.byName[l.name] = l
	}
	return all, nil
}

// parseLink gives only the header to rtnetlink, which refuses the attributes whenever a new kernel adds a
// counter to the statistics, as Linux 5.19 did.
func parseLink(data []byte) (link, error) {
	var header rtnetlink.LinkMessage
	if err := header.UnmarshalBinary(data[:min(len(data), unix.SizeofIfInfomsg)]); err != nil {
		return link{}, err
	}
	l := link{index: int(header.Index), up: header.Flags&unix.IFF_LOWER_UP != 0}
	attributes, err := netlink.UnmarshalAttributes(data[unix.SizeofIfInfomsg:])
	for _, a := range attributes {
		switch {
		case a.Type == unix.IFLA_IFNAME:
			l.name = unix.ByteSliceToString(a.Data)
		case a.Type == unix.IFLA_ADDRESS:
			l.mac = a.Data
		case a.Type == unix.IFLA_MTU && len(a.Data) == 4:
			l.mtu = binary.NativeEndian.Uint32(a.Data)
		}
	}
	l.macvlan = parseMacvlan(attributes)
	return l, err
}

// parseMacvlan returns zero unless the attributes are those of a macvlan.
func parseMacvlan(attributes []netlink.Attribute) macvlan {
	parent := attributeAt(attributes, unix.IFLA_LINK)
	kind := attributeAt(attributes, unix.IFLA_LINKINFO, unix.IFLA_INFO_KIND)
	if unix.ByteSliceToString(kind) != "macvlan" || len(parent) != 4 {
		return macvlan{}
	}
	mode := attributeAt(attributes, unix.IFLA_LINKINFO, unix.IFLA_INFO_DATA, unix.IFLA_MACVLAN_MODE)
	m := macvlan{bridged: len(mode) == 4 && driver.MacvlanMode(binary.NativeEndian.Uint32(mode)) == driver.MacvlanModeBridge}
	if attributeAt(attributes, unix.IFLA_LINK_NETNSID) == nil {
		m.parent = int(binary.NativeEndian.Uint32(parent))
	}
	return m
}

// attributeAt returns the data at a path of nested types, from the outside in, or nil.
func attributeAt(attributes []netlink.Attribute, path ...uint16) []byte {
	i := slices.IndexFunc(attributes, func(a netlink.Attribute) bool { return a.Type&^netlink.Nested == path[0] })
	if i < 0 {
		return nil
	}
	if len(path) == 1 {
		return attributes[i].Data
	}
	inner, _ := netlink.UnmarshalAttributes(attributes[i].Data) // what is malformed has none
	return attributeAt(inner, path[1:]...)
}

// parseAddress returns the address in a message, the index of its interface, and whether it can be used.
func parseAddress(data []byte) (index int, a assigned, usable bool) {
	var m rtnetlink.AddressMessage
	if err := m.UnmarshalBinary(data); err != nil || m.Attributes == nil {
		return 0, assigned{}, false
	}
	ip, ok := netip.AddrFromSlice(m.Attributes.Local)
	if !ok {
		ip, ok = netip.AddrFromSlice(m.Attributes.Address)
	}
	isTentative := m.Flags&unix.IFA_F_TENTATIVE != 0 && m.Flags&unix.IFA_F_NODAD == 0
	return int(m.Index), assigned{netip.PrefixFrom(ip, int(m.PrefixLength)), m.Attributes.CacheInfo.Updated}, ok && !isTentative
}
