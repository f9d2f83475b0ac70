package vrrp

import (
	"encoding/binary"
	"net/netip"
	"sync"

	"golang.org/x/sys/unix"
)

// An announcer sends ARP and neighbour discovery messages. It keeps its sockets, because closing one takes tens of
// milliseconds.
type announcer struct {
	// sending guards sockets, which has a file descriptor for each address family.
	sending sync.Mutex
	sockets map[uint8]int
}

func (a *announcer) announce(l link, ip netip.Addr) error {
	if !l.hasNeighbours() {
		return nil
	}
	a.sending.Lock()
	defer a.sending.Unlock()
	fd, err := a.socketFor(ip)
	if err != nil {
		return err
	}
	if ip.Is4() {
		return unix.Sendto(fd, arpRequest(l.mac, ip, ip), 0, arpBroadcast(l.index))
	}
	allNodes := sockaddr6(netip.IPv6LinkLocalAllNodes(), l.index)
	return unix.Sendto(fd, neighbourAdvertisement(l.mac, ip), 0, allNodes)
}

// socketFor returns the socket for the family of an address, and opens it if necessary.
func (a *announcer) socketFor(ip netip.Addr) (int, error) {
	if fd, isOpen := a.sockets[family(ip)]; isOpen {
		return fd, nil
	}
	fd, err := neighbourSocket(ip)
	if err != nil {
		return 0, err
	}
	a.sockets[family(ip)] = fd
	return fd, nil
}

// neighbourSocket opens a socket for ARP or for neighbour discovery, depending on the family of an address.
func neighbourSocket(ip netip.Addr) (int, error) {
	if ip.Is4() {
		return unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|socketFlags, 0)
	}
	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_RAW|socketFlags, unix.IPPROTO_ICMPV6)
	if err != nil {
		return 0, err
	}
	options := map[int]int{unix.IPV6_MULTICAST_HOPS: hopLimit, unix.IPV6_MULTICAST_LOOP: 0}
	if err := setOptions(fd, unix.SOL_IPV6, options); err != nil {
		unix.Close(fd)
		return 0, err
	}
	return fd, nil
}

// arpBroadcast returns the destination of ARP requests on the interface with an index.
func arpBroadcast(index int) *unix.SockaddrLinklayer {
	inNetworkOrder := binary.BigEndian.AppendUint16(nil, unix.ETH_P_ARP)
	return &unix.SockaddrLinklayer{
		Ifindex:  index,
		Protocol: binary.NativeEndian.Uint16(inNetworkOrder),
		Halen:    macSize,
		Addr:     [8]byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff},
	}
}

// sockaddr6 returns an IPv6 destination on the interface with an index.
func sockaddr6(ip netip.Addr, index int) *unix.SockaddrInet6 {
	return &unix.SockaddrInet6{Addr: ip.As16(), ZoneId: uint32(index)}
}
