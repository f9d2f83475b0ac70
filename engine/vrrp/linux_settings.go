package vrrp

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net"
	"time"

	"github.com/jsimonetti/rtnetlink/v2"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// routeProtocol marks our routes and rules, so that removing one never takes one of the host.
const routeProtocol = protocol

func (n *linux) add(s setting, lifetime time.Duration) (err error) {
	const create = netlink.Create | netlink.Acknowledge
	switch s := s.(type) {
	case virtualLink:
		err = n.addVirtualLink(s)
	case address:
		_, err = n.request(unix.RTM_NEWADDR, create|netlink.Replace, s.message(), s.lifetimes(lifetime))
	case route:
		_, err = n.request(unix.RTM_NEWROUTE, create, s.message()) // before one of the host, which stays
	case Rule:
		_, err = n.request(unix.RTM_NEWRULE, create|netlink.Excl, s.message())
	default:
		err = fmt.Errorf("unknown setting %T", s)
	}
	if errors.Is(err, unix.EEXIST) {
		return nil
	}
	return err
}

func (n *linux) remove(s setting) (err error) {
	switch s := s.(type) {
	case virtualLink:
		_, err = n.request(unix.RTM_DELLINK, netlink.Acknowledge, &rtnetlink.LinkMessage{Attributes: &rtnetlink.LinkAttributes{Name: s.name}})
	case address:
		s.Label = "" // whichever it has
		_, err = n.request(unix.RTM_DELADDR, netlink.Acknowledge, s.message())
	case route:
		_, err = n.request(unix.RTM_DELROUTE, netlink.Acknowledge, s.message())
	case Rule:
		_, err = n.request(unix.RTM_DELRULE, netlink.Acknowledge, s.message())
	default:
		err = fmt.Errorf("unknown setting %T", s)
	}
	switch err {
	case unix.EADDRNOTAVAIL, unix.ENODEV, unix.ENXIO, unix.ESRCH, unix.ENOENT, unix.EOPNOTSUPP, unix.EAFNOSUPPORT:
		return nil // it is not there, or cannot be
	}
	return err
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
		m.Attributes.Flags = unix.IFA_F_NODAD | unix.IFA_F_NOPREFIXROUTE // the old master still has it; see subnetRoutes
	}
	return m
}

func (a address) lifetimes(lifetime time.Duration) netlink.Attribute {
	const forever = math.MaxUint32
	seconds := unix.IfaCacheinfo{Valid: forever}
	if lifetime > 0 {
		seconds.Valid = uint32(math.Ceil(lifetime.Seconds()))
	}
	if a.Prefix.Addr().Is4() { // an IPv6 address is never preferred, or checks would be sent from it
		seconds.Prefered = seconds.Valid
	}
	data, _ := binary.Append(nil, binary.NativeEndian, seconds) // its size is fixed
	return netlink.Attribute{Type: unix.IFA_CACHEINFO, Data: data}
}

func (r route) message() *rtnetlink.RouteMessage {
	m := &rtnetlink.RouteMessage{
		Family: family(r.To.Addr()), DstLength: uint8(r.To.Bits()), Protocol: routeProtocol, Type: unix.RTN_UNICAST,
		Attributes: rtnetlink.RouteAttributes{
			Dst: r.To.Addr().AsSlice(), Gateway: r.Via.AsSlice(), Src: r.Source.AsSlice(),
			OutIface: uint32(r.index), Priority: r.Metric, Table: cmp.Or(r.Table, unix.RT_TABLE_MAIN),
		},
	}
	if r.To.Addr().Is6() { // with the usual metric, it would share the traffic with a route of the host
		m.Attributes.Priority = cmp.Or(r.Metric, 1)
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
		Family: family(r.From.Addr()), SrcLength: uint8(r.From.Bits()), DstLength: uint8(r.To.Bits()), Action: unix.FR_ACT_TO_TBL, Attributes: a,
	}
}
