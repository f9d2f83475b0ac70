package vrrp

import (
	"encoding/binary"
	"net"
	"net/netip"
	"sync"

	"golang.org/x/sys/unix"
)

const (
	socketFlags = unix.SOCK_CLOEXEC | unix.SOCK_NONBLOCK

	// networkControl is the traffic class that queues send first.
	networkControl = 0xc0

	// receiveBuffer has room for the adverts of 255 instances, which arrive together.
	receiveBuffer = 1 << 20

	maxPacketSize  = 8192
	maxControlSize = 128

	// noTimeout makes poll(2) wait for ever.
	noTimeout = -1
)

// A socket is a raw socket for the adverts of one interface.
type socket struct {
	socketKey
	fd      int
	buffer  [maxPacketSize]byte
	control [maxControlSize]byte
}

func (*linux) open(key socketKey) (conn, error) {
	fd, err := unix.Socket(int(family(key.group)), unix.SOCK_RAW|socketFlags, protocol)
	if err != nil {
		return nil, err
	}
	s := &socket{socketKey: key, fd: fd}
	if err := s.configure(); err != nil {
		unix.Close(fd)
		return nil, err
	}
	s.discardWaiting()
	return s, nil
}

// discardWaiting drops the packets that arrived before the socket was bound, which may be from other interfaces.
func (s *socket) discardWaiting() {
	for range maxBatch {
		_, ok := s.receive()
		if !ok {
			return
		}
	}
}

// configure binds the socket to its interface, and joins its multicast group. It also joins the standard group, to
// notice a director that is wrongly configured to use that.
func (s *socket) configure() error {
	// This may fail, because the default size is enough for most sites.
	unix.SetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, receiveBuffer)

	if err := unix.BindToDevice(s.fd, s.name); err != nil {
		return err
	}
	if err := s.setIPOptions(); err != nil {
		return err
	}
	if err := s.join(s.group); err != nil {
		return err
	}
	if standard := standardGroup(s.group.Is6()); s.group != standard {
		return s.join(standard)
	}
	return nil
}

func (s *socket) setIPOptions() error {
	if s.group.Is6() {
		return setOptions(s.fd, unix.SOL_IPV6, map[int]int{
			unix.IPV6_UNICAST_HOPS:   hopLimit,
			unix.IPV6_MULTICAST_HOPS: hopLimit,
			unix.IPV6_MULTICAST_LOOP: 0,
			unix.IPV6_TCLASS:         networkControl,
			unix.IPV6_RECVHOPLIMIT:   1,
			unix.IPV6_RECVPKTINFO:    1,
		})
	}
	return setOptions(s.fd, unix.SOL_IP, map[int]int{
		unix.IP_TTL:            hopLimit,
		unix.IP_MULTICAST_TTL:  hopLimit,
		unix.IP_MULTICAST_LOOP: 0,
		unix.IP_TOS:            networkControl,
	})
}

func (s *socket) join(group netip.Addr) error {
	if group.Is6() {
		request := &unix.IPv6Mreq{Multiaddr: group.As16(), Interface: uint32(s.index)}
		return unix.SetsockoptIPv6Mreq(s.fd, unix.SOL_IPV6, unix.IPV6_JOIN_GROUP, request)
	}
	request := &unix.IPMreqn{Multiaddr: group.As4(), Ifindex: int32(s.index)}
	return unix.SetsockoptIPMreqn(s.fd, unix.SOL_IP, unix.IP_ADD_MEMBERSHIP, request)
}

func setOptions(fd, level int, options map[int]int) error {
	for option, value := range options {
		if err := unix.SetsockoptInt(fd, level, option, value); err != nil {
			return err
		}
	}
	return nil
}

func (s *socket) send(p packet) error {
	if p.to.Is6() {
		from := unix.PktInfo6(&unix.Inet6Pktinfo{Addr: p.from.As16(), Ifindex: uint32(s.index)})
		return unix.Sendmsg(s.fd, p.body, from, sockaddr6(p.to, s.index), 0)
	}
	from := unix.PktInfo4(&unix.Inet4Pktinfo{Spec_dst: p.from.As4(), Ifindex: int32(s.index)})
	return unix.Sendmsg(s.fd, p.body, from, &unix.SockaddrInet4{Addr: p.to.As4()}, 0)
}

func (s *socket) receive() (packet, bool) {
	if s.group.Is4() {
		return s.receive4()
	}
	return s.receive6()
}

func (s *socket) receive4() (packet, bool) {
	size, err := unix.Read(s.fd, s.buffer[:])
	if err != nil {
		return packet{}, false
	}
	return packet4(s.buffer[:size]), true
}

func (s *socket) receive6() (packet, bool) {
	size, controlSize, _, sender, err := unix.Recvmsg(s.fd, s.buffer[:], s.control[:], 0)
	from, ok := sender.(*unix.SockaddrInet6)
	if err != nil || !ok {
		return packet{}, false
	}
	return packet6(netip.AddrFrom16(from.Addr), s.buffer[:size], s.control[:controlSize]), true
}

// packet4 parses what a raw IPv4 socket delivers, which includes the IP header.
func packet4(data []byte) packet {
	const (
		headerWordsMask = 0x0f
		ttlAt           = 8
		sourceAt        = 12
		destinationAt   = 16
		minHeaderSize   = 20
	)
	if len(data) < minHeaderSize {
		return packet{}
	}
	headerWords := int(data[0] & headerWordsMask)
	bodyAt := min(len(data), headerWords*uint32Size)
	return packet{
		from: netip.AddrFrom4([net.IPv4len]byte(data[sourceAt:])),
		to:   netip.AddrFrom4([net.IPv4len]byte(data[destinationAt:])),
		hops: int(data[ttlAt]),
		body: data[bodyAt:],
	}
}

// packet6 parses what a raw IPv6 socket delivers. The hop limit and the destination come in control messages, and stay
// zero without them, which makes the packet invalid.
func packet6(from netip.Addr, body, control []byte) packet {
	p := packet{from: from, body: body}
	messages, err := unix.ParseSocketControlMessage(control)
	if err != nil {
		return p
	}
	for _, m := range messages {
		switch {
		case m.Header.Type == unix.IPV6_HOPLIMIT && len(m.Data) >= uint32Size:
			p.hops = int(binary.NativeEndian.Uint32(m.Data))
		case m.Header.Type == unix.IPV6_PKTINFO && len(m.Data) >= net.IPv6len:
			p.to = netip.AddrFrom16([net.IPv6len]byte(m.Data))
		}
	}
	return p
}

// watch does not use Go's poller, which would wake the process for each packet of a flood.
func (s *socket) watch(ready chan<- struct{}, stop <-chan struct{}) {
	defer unix.Close(s.fd)
	var waker sync.WaitGroup
	waker.Go(func() {
		<-stop
		// On a socket that is not connected, this returns an error, but still ends the wait below.
		unix.Shutdown(s.fd, unix.SHUT_RDWR)
	})
	for {
		awaitReadable(s.fd, noTimeout)
		select {
		case ready <- struct{}{}:
		case <-stop:
			waker.Wait()
			return
		}
	}
}

// awaitReadable waits until a socket has data. It also returns after the timeout, and when a signal arrives.
func awaitReadable(fd, timeoutMS int) {
	unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, timeoutMS)
}
