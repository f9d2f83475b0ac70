package vrrp

import (
	"encoding/binary"
	"errors"
	"math"
	"net/netip"
	"sync"
	"time"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

const netlinkTimeout = 2 * time.Second

// linux is the real network. It keeps its sockets, so that it works when no file descriptor is free.
type linux struct {
	mu    sync.Mutex
	route *netlink.Conn

	announcer
}

func (n *linux) close() {
	if n.route != nil {
		n.route.Close()
	}
	for _, fd := range n.sockets {
		unix.Close(fd)
	}
}

func (n *linux) request(kind netlink.HeaderType, flags netlink.HeaderFlags, header []byte, attrs ...netlink.Attribute) ([]netlink.Message, error) {
	body, err := netlink.MarshalAttributes(attrs)
	n.mu.Lock()
	defer n.mu.Unlock()
	if err == nil && n.route == nil {
		n.route, err = netlink.Dial(unix.NETLINK_ROUTE, nil)
	}
	if err != nil {
		return nil, err
	}
	n.route.SetDeadline(time.Now().Add(netlinkTimeout))
	replies, err := n.route.Execute(netlink.Message{Header: netlink.Header{Type: kind, Flags: netlink.Request | flags}, Data: append(header, body...)})
	if errno, ok := errors.AsType[unix.Errno](err); ok {
		return nil, errno
	} else if err != nil { // the reply may still come
		n.route.Close()
		n.route = nil
	}
	return replies, err
}

// attributes returns those behind the header of a message, by type; nil if it is malformed.
func attributes(m netlink.Message, header int) map[uint16][]byte {
	list, err := netlink.UnmarshalAttributes(m.Data[min(header, len(m.Data)):])
	if err != nil || len(list) == 0 {
		return nil
	}
	all := map[uint16][]byte{}
	for _, a := range list {
		all[a.Type] = a.Data
	}
	return all
}

func (n *linux) link(name string) (l link, err error) {
	links, err := n.request(unix.RTM_GETLINK, 0, make([]byte, unix.SizeofIfInfomsg), netlink.Attribute{Type: unix.IFLA_IFNAME, Data: []byte(name + "\x00")})
	if errors.Is(err, unix.ENODEV) {
		return l, nil
	} else if err != nil {
		return l, err
	}
	for _, m := range links {
		if attrs := attributes(m, unix.SizeofIfInfomsg); attrs != nil {
			l.index, l.mac = int(binary.NativeEndian.Uint32(m.Data[4:])), attrs[unix.IFLA_ADDRESS]
			l.up = binary.NativeEndian.Uint32(m.Data[8:])&unix.IFF_LOWER_UP != 0
		}
	}
	addrs, err := n.request(unix.RTM_GETADDR, netlink.Dump, make([]byte, unix.SizeofIfAddrmsg))
	for _, m := range addrs {
		if a, ok := parseAddress(m, l.index); ok {
			l.addrs = append(l.addrs, a)
		}
	}
	return l, err
}

// parseAddress returns the address in a message, if it is on an interface and can be used.
func parseAddress(m netlink.Message, index int) (a assigned, ok bool) {
	attrs := attributes(m, unix.SizeofIfAddrmsg)
	if attrs == nil || int(binary.NativeEndian.Uint32(m.Data[4:])) != index || m.Data[2]&(unix.IFA_F_TENTATIVE|unix.IFA_F_NODAD) == unix.IFA_F_TENTATIVE {
		return a, false
	}
	ip, ok := netip.AddrFromSlice(attrs[unix.IFA_LOCAL])
	if !ok {
		ip, ok = netip.AddrFromSlice(attrs[unix.IFA_ADDRESS])
	}
	if a.prefix = netip.PrefixFrom(ip, int(m.Data[1])); len(attrs[unix.IFA_CACHEINFO]) >= unix.SizeofIfaCacheinfo {
		a.renewed = binary.NativeEndian.Uint32(attrs[unix.IFA_CACHEINFO][12:])
	}
	return a, ok
}

func (n *linux) add(l link, p netip.Prefix, lifetime time.Duration) error {
	seconds, times := uint32(math.MaxUint32), make([]byte, unix.SizeofIfaCacheinfo)
	if lifetime > 0 {
		seconds = uint32(math.Ceil(lifetime.Seconds()))
	}
	binary.NativeEndian.PutUint32(times[4:], seconds)
	if p.Addr().Is4() { // an IPv6 address is never preferred, or checks would be sent from it
		binary.NativeEndian.PutUint32(times, seconds)
	}
	return n.changeAddress(unix.RTM_NEWADDR, netlink.Create|netlink.Replace, l, p, netlink.Attribute{Type: unix.IFA_CACHEINFO, Data: times})
}

func (n *linux) remove(l link, p netip.Prefix) error {
	err := n.changeAddress(unix.RTM_DELADDR, 0, l, p)
	if errors.Is(err, unix.EADDRNOTAVAIL) || errors.Is(err, unix.ENODEV) {
		return nil
	}
	return err
}

func (n *linux) changeAddress(kind netlink.HeaderType, flags netlink.HeaderFlags, l link, p netip.Prefix, attrs ...netlink.Attribute) error {
	header, ip := []byte{unix.AF_INET, byte(p.Bits()), 0, 0}, p.Addr().AsSlice()
	if p.Addr().Is6() {
		header[0], header[2] = unix.AF_INET6, unix.IFA_F_NODAD // the old master still has it
	}
	attrs = append(attrs, netlink.Attribute{Type: unix.IFA_LOCAL, Data: ip}, netlink.Attribute{Type: unix.IFA_ADDRESS, Data: ip})
	_, err := n.request(kind, flags|netlink.Acknowledge, binary.NativeEndian.AppendUint32(header, uint32(l.index)), attrs...)
	return err
}
