package simnet

import (
	"context"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"

	"luavs/engine/ha/gossip"
)

// backlog is how many connections and packets may wait at a port.
const backlog = 64

// A Network connects simulated peers, also in virtual time.
type Network struct {
	mu     sync.Mutex
	ports  map[netip.AddrPort]*port
	cut    map[netip.Addr]bool
	clocks map[netip.Addr]time.Duration
}

// NewNetwork returns a network in which all hosts reach each other, and all clocks are right.
func NewNetwork() *Network {
	return &Network{ports: map[netip.AddrPort]*port{}, cut: map[netip.Addr]bool{}, clocks: map[netip.Addr]time.Duration{}}
}

// Host returns [cluster.Options.Host] for the director with an address.
func (n *Network) Host(ip netip.Addr) gossip.Host { return host{n, ip} }

// Cut drops all traffic from and to a host, also on open connections, or ends that.
func (n *Network) Cut(ip netip.Addr, isCut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut[ip] = isCut
}

// SetClock makes the clock of a host run ahead, or behind.
func (n *Network) SetClock(ip netip.Addr, ahead time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.clocks[ip] = ahead
}

// route returns the port at an address, or nil, and whether traffic gets there.
func (n *Network) route(from netip.Addr, to netip.AddrPort) (p *port, isOpen bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.ports[to], !n.cut[from] && !n.cut[to.Addr()]
}

type host struct {
	network *Network
	ip      netip.Addr
}

func (h host) Has(ip netip.Addr) bool { return ip == h.ip }

func (host) ReadKey(path string) (gossip.Key, error) { return gossip.ReadKey(path) }

func (h host) Now() time.Time {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	return time.Now().Add(h.network.clocks[h.ip])
}

func (h host) Listen(addr netip.AddrPort) (net.Listener, net.PacketConn, error) {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	if h.network.ports[addr] != nil {
		return nil, nil, syscall.EADDRINUSE
	}
	p := &port{network: h.network, addr: addr, conns: make(chan net.Conn, backlog), packets: make(chan packet, backlog), closed: make(chan struct{})}
	h.network.ports[addr] = p
	return p, p, nil
}

func (h host) Dial(ctx context.Context, from netip.Addr, to netip.AddrPort) (net.Conn, error) {
	p, isOpen := h.network.route(from, to)
	if !isOpen {
		<-ctx.Done()
		return nil, os.ErrDeadlineExceeded
	}
	if p == nil {
		return nil, syscall.ECONNREFUSED
	}
	near, far := net.Pipe()
	p.conns <- conn{far, h.network, to.Addr(), netip.AddrPortFrom(from, 1)}
	return conn{near, h.network, from, to}, nil
}

// A conn loses what is written to it while one of its hosts is cut off.
type conn struct {
	net.Conn
	network *Network
	own     netip.Addr
	remote  netip.AddrPort
}

// latency makes exchanges overlap with each other and with commands.
const latency = 2 * time.Millisecond

func (c conn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.remote) }

func (c conn) Write(data []byte) (int, error) {
	time.Sleep(latency)
	if _, isOpen := c.network.route(c.own, c.remote); !isOpen {
		return len(data), nil
	}
	return c.Conn.Write(data)
}

// A port is both a TCP listener and a UDP socket.
type port struct {
	net.PacketConn // nil; peers use only the methods below

	network *Network
	addr    netip.AddrPort
	conns   chan net.Conn
	packets chan packet
	closed  chan struct{}
}

type packet struct {
	from netip.AddrPort
	data string
}

func (p *port) Addr() net.Addr { return net.TCPAddrFromAddrPort(p.addr) }

func (p *port) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *port) ReadFrom(buf []byte) (int, net.Addr, error) {
	select {
	case got := <-p.packets:
		return copy(buf, got.data), net.UDPAddrFromAddrPort(got.from), nil
	case <-p.closed:
		return 0, nil, net.ErrClosed
	}
}

func (p *port) WriteTo(data []byte, addr net.Addr) (int, error) {
	to, isOpen := p.network.route(p.addr.Addr(), addr.(*net.UDPAddr).AddrPort())
	if to != nil && isOpen && len(to.packets) < backlog/2 {
		to.packets <- packet{p.addr, string(data)}
	}
	return len(data), nil
}

func (p *port) Close() error {
	p.network.mu.Lock()
	defer p.network.mu.Unlock()
	if p.network.ports[p.addr] == p {
		delete(p.network.ports, p.addr)
		close(p.closed)
	}
	return nil
}
