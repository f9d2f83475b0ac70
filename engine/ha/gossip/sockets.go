package gossip

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	// maxPacket is in bytes. memberlist sends at most 1400.
	maxPacket = 2048

	// socketPause is the delay after an error, such as a lack of file descriptors.
	socketPause = 100 * time.Millisecond
)

// sockets are the [memberlist.Transport] of a node. Unlike the library's own, they talk only with the listed peers,
// connect from the listed address, and close all connections when they shut down.
type sockets struct {
	host  Host
	own   netip.AddrPort
	peers []netip.AddrPort

	listener net.Listener
	udp      net.PacketConn
	streams  chan net.Conn
	packets  chan *memberlist.Packet

	// open is cancelled by close, which ends all connections.
	open    context.Context
	close   func()
	readers sync.WaitGroup

	// mu guards the result of the last attempt to connect to each peer. memberlist returns errors only as text.
	mu         sync.Mutex
	dialErrors map[netip.AddrPort]error
}

// listen opens the first address that belongs to the host and is free, so that several daemons can share a host.
func listen(host Host, all []netip.AddrPort) (*sockets, error) {
	failure := fmt.Errorf("none of the peers %v is an address of this director", all)
	for i, own := range all {
		if !host.Has(own.Addr()) {
			continue
		}
		listener, udp, err := host.Listen(own)
		if err != nil {
			failure = err
			continue
		}
		s := &sockets{
			host:       host,
			own:        own,
			peers:      slices.Concat(all[:i], all[i+1:]),
			listener:   listener,
			udp:        udp,
			streams:    make(chan net.Conn),
			packets:    make(chan *memberlist.Packet),
			dialErrors: map[netip.AddrPort]error{},
		}
		s.open, s.close = context.WithCancel(context.Background())
		s.readers.Go(func() { s.repeat(s.accept) })
		s.readers.Go(func() { s.repeat(s.receive) })
		return s, nil
	}
	return nil, failure
}

func (s *sockets) repeat(read func() error) {
	for s.open.Err() == nil {
		if err := read(); err != nil {
			sleep(s.open, socketPause)
		}
	}
}

func (s *sockets) accept() error {
	conn, err := s.listener.Accept()
	if err != nil {
		return err
	}
	if !s.isOfPeer(conn.RemoteAddr()) {
		return conn.Close()
	}
	// memberlist replies to a state before it merges it, and closes the connection only after that. Shutdown waits until
	// then, so that nothing is merged after the director has last saved its state.
	s.readers.Add(1)
	stream := trackedConn{patientConn{s.track(conn)}, sync.OnceFunc(s.readers.Done)}
	select {
	case s.streams <- stream:
	case <-s.open.Done():
		stream.Close()
	}
	return nil
}

func (s *sockets) receive() error {
	buf := make([]byte, maxPacket)
	n, from, err := s.udp.ReadFrom(buf)
	if err != nil || !s.isOfPeer(from) {
		return err
	}
	select {
	case s.packets <- &memberlist.Packet{Buf: buf[:n], From: from, Timestamp: time.Now()}:
	case <-s.open.Done():
	}
	return nil
}

func (s *sockets) isOfPeer(remote net.Addr) bool {
	from, err := netip.ParseAddrPort(remote.String())
	if err != nil {
		return false
	}
	return slices.ContainsFunc(s.peers, func(p netip.AddrPort) bool { return p.Addr() == from.Addr() })
}

// peerAt parses the address of a peer. Another director may know members that this one does not list.
func (s *sockets) peerAt(addr string) (netip.AddrPort, error) {
	peer, _ := netip.ParseAddrPort(addr)
	if !slices.Contains(s.peers, peer) {
		return peer, fmt.Errorf("%s is not in peers", addr)
	}
	return peer, nil
}

// A patientConn stays open while data arrives. memberlist would give a large message no more time than a swap.
type patientConn struct{ net.Conn }

func (c patientConn) Read(buf []byte) (int, error) {
	c.SetDeadline(time.Now().Add(swapTimeout))
	return c.Conn.Read(buf)
}

// A trackedConn calls forget when it is closed.
type trackedConn struct {
	net.Conn
	forget func()
}

// track returns a connection that is closed with the sockets, or after bulkTimeout at the latest.
func (s *sockets) track(conn net.Conn) net.Conn {
	ctx, cancel := context.WithTimeout(s.open, bulkTimeout)
	context.AfterFunc(ctx, func() { conn.Close() })
	return trackedConn{conn, cancel}
}

func (c trackedConn) Close() error {
	defer c.forget()
	return c.Conn.Close()
}

func (s *sockets) dialError(peer netip.AddrPort) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.dialErrors[peer]
}

func (s *sockets) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	peer, err := s.peerAt(addr)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(s.open, timeout)
	defer cancel()
	conn, err := s.host.Dial(ctx, s.own.Addr(), peer)
	s.mu.Lock()
	s.dialErrors[peer] = err
	s.mu.Unlock()
	if err != nil {
		return nil, err
	}
	return s.track(conn), nil
}

func (s *sockets) WriteTo(packet []byte, addr string) (time.Time, error) {
	peer, err := s.peerAt(addr)
	if err == nil {
		_, err = s.udp.WriteTo(packet, net.UDPAddrFromAddrPort(peer))
	}
	return time.Now(), err
}

func (s *sockets) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return s.own.Addr().AsSlice(), int(s.own.Port()), nil
}

func (s *sockets) PacketCh() <-chan *memberlist.Packet { return s.packets }
func (s *sockets) StreamCh() <-chan net.Conn           { return s.streams }

func (s *sockets) Shutdown() error {
	s.close()
	err := errors.Join(s.listener.Close(), s.udp.Close())
	s.readers.Wait()
	return err
}
