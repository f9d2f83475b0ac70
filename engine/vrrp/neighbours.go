package vrrp

import (
	"bytes"
	"encoding/binary"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	macSize      = 6
	probeTimeout = 100 * time.Millisecond

	arpReply          = 2
	solicitation      = 135
	advertisement     = 136
	routerAndOverride = 0xa0 // without the router flag, servers would drop it as their gateway
	sourceMAC         = 1
	targetMAC         = 2
)

// An announcer speaks ARP and neighbour discovery. It keeps its sockets, as closing one takes some
// hundredths of a second.
type announcer struct {
	sending sync.Mutex
	sockets map[bool]int // by whether they are for IPv6
}

func (a *announcer) announce(l link, ip netip.Addr) (err error) {
	if len(l.mac) != macSize {
		return nil // a tunnel has no neighbours
	}
	a.sending.Lock()
	defer a.sending.Unlock()
	fd, ok := a.sockets[ip.Is6()]
	if !ok {
		if fd, err = neighbourSocket(ip); err != nil {
			return err
		}
		a.sockets[ip.Is6()] = fd
	}
	if ip.Is4() {
		return unix.Sendto(fd, arpRequest(l, ip, ip), 0, broadcast(l))
	}
	message := slices.Concat([]byte{advertisement, 0, 0, 0, routerAndOverride, 0, 0, 0}, ip.AsSlice(), []byte{targetMAC, 1}, l.mac)
	return unix.Sendto(fd, message, 0, &unix.SockaddrInet6{Addr: netip.IPv6LinkLocalAllNodes().As16(), ZoneId: uint32(l.index)})
}

func (*announcer) probe(l link, ip netip.Addr) net.HardwareAddr {
	fd, err := neighbourSocket(ip)
	if err != nil {
		return nil // announce reports the same
	}
	defer unix.Close(fd)
	if len(l.mac) != macSize || askFor(fd, l, ip) != nil {
		return nil
	}
	b := make([]byte, 128)
	for end := time.Now().Add(probeTimeout); time.Now().Before(end); {
		unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 10)
		n, _ := unix.Read(fd, b)
		if mac := answerer(b[:max(0, n)], ip); mac != nil && !isOwn(mac) {
			return mac
		}
	}
	return nil
}

// isOwn reports whether an interface of the director has a hardware address. All of them in one network
// answer for all its addresses.
func isOwn(mac net.HardwareAddr) bool {
	all, _ := net.Interfaces()
	return slices.ContainsFunc(all, func(i net.Interface) bool { return bytes.Equal(i.HardwareAddr, mac) })
}

func neighbourSocket(ip netip.Addr) (int, error) {
	if ip.Is4() {
		return unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|socketFlags, 0)
	}
	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_RAW|socketFlags, unix.IPPROTO_ICMPV6)
	if err != nil {
		return 0, err
	}
	if err = setOptions(fd, unix.SOL_IPV6, map[int]int{unix.IPV6_MULTICAST_HOPS: hopLimit, unix.IPV6_MULTICAST_LOOP: 0}); err != nil {
		unix.Close(fd)
	}
	return fd, err
}

// askFor asks which host has an address, without claiming it.
func askFor(fd int, l link, ip netip.Addr) error {
	if ip.Is4() {
		if err := unix.Bind(fd, broadcast(l)); err != nil {
			return err
		}
		return unix.Sendto(fd, arpRequest(l, netip.IPv4Unspecified(), ip), 0, broadcast(l))
	}
	raw := ip.AsSlice()
	to := &unix.SockaddrInet6{Addr: [16]byte{0xff, 2, 11: 1, 0xff, raw[13], raw[14], raw[15]}, ZoneId: uint32(l.index)}
	return unix.Sendto(fd, slices.Concat([]byte{solicitation, 7: 0}, raw, []byte{sourceMAC, 1}, l.mac), 0, to)
}

// answerer returns the host that says in a message that it has an address, or nil.
func answerer(b []byte, ip netip.Addr) net.HardwareAddr {
	switch {
	case ip.Is4() && len(b) >= 28 && b[7] == arpReply && bytes.Equal(b[14:18], ip.AsSlice()):
		return b[8:14]
	case ip.Is6() && len(b) >= 32 && b[0] == advertisement && b[24] == targetMAC && bytes.Equal(b[8:24], ip.AsSlice()):
		return b[26:32]
	}
	return nil
}

func arpRequest(l link, from, about netip.Addr) []byte {
	return slices.Concat([]byte{0, 1, 8, 0, macSize, 4, 0, 1}, l.mac, from.AsSlice(), make([]byte, macSize), about.AsSlice())
}

func broadcast(l link) *unix.SockaddrLinklayer {
	arp := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_ARP))
	return &unix.SockaddrLinklayer{Ifindex: l.index, Protocol: arp, Halen: macSize, Addr: [8]byte{255, 255, 255, 255, 255, 255}}
}
