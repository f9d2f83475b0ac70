package vrrp

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/jsimonetti/rtnetlink/v2"
	"github.com/jsimonetti/rtnetlink/v2/driver"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// Each setting is added and removed through rtnetlink. It is no error to add one that exists, or to remove one that does
// not.

// routeProtocol marks our routes and rules, so that removing one never takes one of the host.
const routeProtocol = protocol

// defaultMetric6 puts an IPv6 route before those of the host. With the kernel's default, they would share the traffic.
const defaultMetric6 = 1

func (n *linux) add(s setting, lifetime time.Duration) error {
	var err error
	switch s := s.(type) {
	case virtualLink:
		err = n.addVirtualLink(s)
	case address:
		metric := netlink.Attribute{Type: unix.IFA_RT_PRIORITY, Data: binary.NativeEndian.AppendUint32(nil, s.metric)}
		err = n.change(unix.RTM_NEWADDR, netlink.Create|netlink.Replace, s.message(), s.lifetimes(lifetime), metric)
	case route:
		// Without further flags, the route is inserted before one that the host has, and that one stays.
		err = n.change(unix.RTM_NEWROUTE, netlink.Create, s.message())
	case Rule:
		err = n.change(unix.RTM_NEWRULE, netlink.Create|netlink.Excl, s.message())
	default:
		err = fmt.Errorf("unknown setting %T", s)
	}
	if errors.Is(err, unix.EEXIST) {
		return nil
	}
	return err
}

func (n *linux) remove(s setting) error {
	var err error
	switch s := s.(type) {
	case virtualLink:
		err = n.change(unix.RTM_DELLINK, 0, linkMessage(s.name))
	case address:
		// A request without a label matches the address whichever label it has.
		s.Label = ""
		err = n.change(unix.RTM_DELADDR, 0, s.message())
	case route:
		err = n.change(unix.RTM_DELROUTE, 0, s.message())
	case Rule:
		err = n.change(unix.RTM_DELRULE, 0, s.message())
	default:
		err = fmt.Errorf("unknown setting %T", s)
	}
	if isAbsent(err) {
		return nil
	}
	return err
}

// isAbsent reports whether a removal has failed because the kernel does not have, or cannot have, the setting.
func isAbsent(err error) bool {
	switch err {
	case unix.EADDRNOTAVAIL, unix.ENODEV, unix.ENXIO, unix.ESRCH, unix.ENOENT, unix.EOPNOTSUPP, unix.EAFNOSUPPORT:
		return true
	}
	return false
}

func (a address) message() *rtnetlink.AddressMessage {
	ip := a.Prefix.Addr()
	m := &rtnetlink.AddressMessage{
		Family:       family(ip),
		PrefixLength: uint8(a.Prefix.Bits()),
		Index:        uint32(a.index),
		Attributes:   &rtnetlink.AddressAttributes{Local: ip.AsSlice(), Address: ip.AsSlice(), Label: a.Label},
	}
	if ip.Is6() {
		// Duplicate address detection would find the old master. For the route, see [Spec.subnetRoutes].
		m.Attributes.Flags = unix.IFA_F_NODAD | unix.IFA_F_NOPREFIXROUTE
	}
	if a.omitsRoute {
		m.Attributes.Flags |= unix.IFA_F_NOPREFIXROUTE
	}
	return m
}

// lifetimes encodes how long the address is valid and preferred. An IPv6 address is never preferred, because health
// checks would otherwise be sent from it.
func (a address) lifetimes(lifetime time.Duration) netlink.Attribute {
	const forever = math.MaxUint32
	seconds := unix.IfaCacheinfo{Valid: forever}
	if lifetime > 0 {
		seconds.Valid = uint32(math.Ceil(lifetime.Seconds()))
	}
	if a.Prefix.Addr().Is4() {
		seconds.Prefered = seconds.Valid
	}

	// Encoding a struct of fixed size cannot fail.
	data, _ := binary.Append(nil, binary.NativeEndian, seconds)
	return netlink.Attribute{Type: unix.IFA_CACHEINFO, Data: data}
}

func (r route) message() *rtnetlink.RouteMessage {
	m := &rtnetlink.RouteMessage{
		Family:    family(r.To.Addr()),
		DstLength: uint8(r.To.Bits()),
		Protocol:  routeProtocol,
		Type:      unix.RTN_UNICAST,
		Attributes: rtnetlink.RouteAttributes{
			Dst:      r.To.Addr().AsSlice(),
			Gateway:  r.Via.AsSlice(),
			Src:      r.Source.AsSlice(),
			OutIface: uint32(r.index),
			Priority: r.Metric,
			Table:    cmp.Or(r.Table, unix.RT_TABLE_MAIN),
		},
	}
	if r.To.Addr().Is6() {
		m.Attributes.Priority = cmp.Or(r.Metric, defaultMetric6)
	}
	if r.OnLink {
		m.Flags = unix.RTNH_F_ONLINK
	}
	if r.Blackhole {
		m.Type = unix.RTN_BLACKHOLE
	} else if !r.Via.IsValid() {
		m.Scope = unix.RT_SCOPE_LINK
	}
	return m
}

func (r Rule) message() *rtnetlink.RuleMessage {
	a := &rtnetlink.RuleAttributes{Table: &r.Table, Priority: &r.Priority, Protocol: new(uint8(routeProtocol))}
	if r.From.Bits() > 0 {
		a.Src = new(net.IP(r.From.Addr().AsSlice()))
	}
	if r.To.Bits() > 0 {
		a.Dst = new(net.IP(r.To.Addr().AsSlice()))
	}
	if r.Interface != "" {
		a.IIFName = &r.Interface
	}
	if r.Mark != 0 {
		a.FwMark = &r.Mark
	}
	return &rtnetlink.RuleMessage{
		Family:     family(r.From.Addr()),
		SrcLength:  uint8(r.From.Bits()),
		DstLength:  uint8(r.To.Bits()),
		Action:     unix.FR_ACT_TO_TBL,
		Attributes: a,
	}
}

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
