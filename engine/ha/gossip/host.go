package gossip

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"
)

// A Host is the network, the clock and the secret of a director. Tests simulate it.
type Host interface {
	// Has reports whether an address is one of the host's own.
	Has(netip.Addr) bool
	Listen(netip.AddrPort) (net.Listener, net.PacketConn, error)
	Dial(ctx context.Context, from netip.Addr, to netip.AddrPort) (net.Conn, error)
	Now() time.Time
	ReadKey(path string) (Key, error)
}

// Machine is the real [Host].
type Machine struct{}

// Has looks at the interfaces, because with ip_nonlocal_bind a director could also listen on its peer's address.
func (Machine) Has(ip netip.Addr) bool {
	if ip.IsLoopback() {
		return true
	}
	// If this fails, [Listen] reports that no address is this director's.
	all, _ := net.InterfaceAddrs()
	return slices.ContainsFunc(all, func(a net.Addr) bool {
		prefix, err := netip.ParsePrefix(a.String())
		return err == nil && prefix.Addr() == ip
	})
}

// Listen opens a port for both TCP and UDP.
func (Machine) Listen(addr netip.AddrPort) (net.Listener, net.PacketConn, error) {
	streams, err := net.Listen("tcp", addr.String())
	if err != nil {
		return nil, nil, err
	}
	packets, err := net.ListenPacket("udp", addr.String())
	if err != nil {
		streams.Close()
		return nil, nil, err
	}
	return streams, packets, nil
}

// Dial opens a TCP connection.
func (Machine) Dial(ctx context.Context, from netip.Addr, to netip.AddrPort) (net.Conn, error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: from.AsSlice()}}
	return dialer.DialContext(ctx, "tcp", to.String())
}

// ReadKey calls [ReadKey].
func (Machine) ReadKey(path string) (Key, error) { return ReadKey(path) }

// Now returns the time.
func (Machine) Now() time.Time { return time.Now() }
