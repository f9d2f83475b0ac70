package proxy

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"os"
	"sync"

	"golang.org/x/sys/unix"

	"luavs/ipvs"
)

const (
	// highPort is added to a port below 1024 that needs a missing privilege.
	highPort = 8000

	// backlog is how many new connections may wait for a worker.
	backlog = 4096

	// clientIdle is after how many seconds of silence the kernel asks whether a client still exists.
	clientIdle = 900

	// datagramBuffer is how many bytes of datagrams may wait for the worker. The kernel may allow less.
	datagramBuffer = 4 << 20
)

// A listener is a socket that all workers accept from.
type listener struct {
	fd      int
	tag     tag
	addr    netip.AddrPort
	service *service

	mu     sync.RWMutex // held while fd is used, because another socket may get its number
	closed bool

	datagrams bool // UDP, not TCP
	adopted   bool // an earlier process still accepts clients here
}

// close may be called again.
func (l *listener) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.closed {
		l.closed = true
		unix.Close(l.fd)
	}
}

// covers reports whether what is sent to an address is known to arrive at the listener.
func (l *listener) covers(addr netip.AddrPort) bool {
	own := l.addr.Addr()
	coversLoopback := own.IsUnspecified() && own.Is4() == addr.Addr().Is4() && l.addr.Port() == addr.Port()
	isCoveredLoopback := coversLoopback && addr.Addr().IsLoopback()
	return addr == l.addr || isCoveredLoopback
}

// listen listens for a service at its address, or at the IP at if that is valid.
func listen(service ipvs.ServiceKey, at netip.Addr) (*listener, error) {
	port, listenPort := service.Addr.Port(), listenTCP
	if service.Protocol == ipvs.UDP {
		listenPort = listenUDP
	}
	if at.IsValid() {
		return allowedPort(listenPort, netip.AddrPortFrom(at, port))
	}
	l, err := allowedPort(listenPort, service.Addr)
	if !errors.Is(err, unix.EADDRNOTAVAIL) {
		return l, err
	}
	for _, ip := range loopbacks(service.Addr.Addr()) {
		l, err = allowedPort(listenPort, netip.AddrPortFrom(ip, port))
		if !errors.Is(err, unix.EADDRINUSE) {
			break
		}
	}
	return l, err
}

// Local returns where a program of this machine must listen so that the proxy reaches it as a destination
// with the IP of a service: there if the machine has that IP, else at an IP of the loopback interface.
func (p *Proxy) Local(addr netip.AddrPort) netip.AddrPort {
	if probe, err := bind(unix.SOCK_DGRAM, netip.AddrPortFrom(addr.Addr(), 0)); err == nil {
		probe.close()
		return addr
	}
	others := loopbacks(addr.Addr())
	return netip.AddrPortFrom(others[len(others)-1], addr.Port())
}

// loopbacks returns the IPs of the loopback interface that stand in for one that this machine does not
// have: for 10.1.2.3 127.0.0.3, and if another program or service has that port, 127.1.2.3 or 127.255.2.3.
func loopbacks(ip netip.Addr) []netip.Addr {
	if ip.Is6() {
		return []netip.Addr{netip.IPv6Loopback()}
	}
	b := ip.As4()
	return []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, b[3]}), netip.AddrFrom4([4]byte{127, b[1], b[2], b[3]}), netip.AddrFrom4([4]byte{127, 255, b[2], b[3]})}
}

// allowedPort listens at an address, or at a higher port if this one needs a privilege.
func allowedPort(listen func(netip.AddrPort) (*listener, error), addr netip.AddrPort) (*listener, error) {
	l, err := listen(addr)
	if errors.Is(err, unix.EACCES) && addr.Port() < 1024 {
		return listen(netip.AddrPortFrom(addr.Addr(), addr.Port()+highPort))
	}
	return l, err
}

// An option is one of setsockopt.
type option struct{ level, name, value int }

func listenTCP(addr netip.AddrPort) (*listener, error) {
	l, err := bind(unix.SOCK_STREAM, addr, // connections inherit all of these
		option{unix.SOL_SOCKET, unix.SO_REUSEADDR, 1},
		option{unix.IPPROTO_TCP, unix.TCP_NODELAY, 1},
		option{unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1},
		option{unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, clientIdle},
	)
	if err != nil {
		return nil, err
	}
	if err := unix.Listen(l.fd, backlog); err != nil {
		l.close()
		return nil, fmt.Errorf("listen at %v: %w", addr, err)
	}
	return l, nil
}

func listenUDP(addr netip.AddrPort) (*listener, error) {
	l, err := bind(unix.SOCK_DGRAM, addr, option{unix.SOL_SOCKET, unix.SO_RCVBUF, datagramBuffer})
	if err == nil {
		l.datagrams = true
		l.requestLocalAddresses()
	}
	return l, err
}

// bind returns a socket with an address. It does not set SO_REUSEPORT: another program at the address is
// an error, not a partner.
func bind(kind int, addr netip.AddrPort, options ...option) (*listener, error) {
	fail := func(err error) (*listener, error) { return nil, fmt.Errorf("listen at %v: %w", addr, err) }
	fd, err := unix.Socket(domain(addr), kind|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return fail(err)
	}
	if addr.Addr().Is6() {
		options = append(options, option{unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, 1})
	}
	for _, o := range options {
		err = errors.Join(err, unix.SetsockoptInt(fd, o.level, o.name, o.value))
	}
	if err == nil {
		err = unix.Bind(fd, sockaddr(addr))
	}
	if err != nil {
		unix.Close(fd)
		return fail(err)
	}
	return &listener{fd: fd, tag: newListenerTag(), addr: addr}, nil
}

func domain(addr netip.AddrPort) int {
	if addr.Addr().Is6() {
		return unix.AF_INET6
	}
	return unix.AF_INET
}

func sockaddr(addr netip.AddrPort) unix.Sockaddr {
	if addr.Addr().Is6() {
		return &unix.SockaddrInet6{Port: int(addr.Port()), Addr: addr.Addr().As16()}
	}
	return &unix.SockaddrInet4{Port: int(addr.Port()), Addr: addr.Addr().As4()}
}

// isEphemeral reports whether the kernel may give a port to a connection that has none.
func isEphemeral(port uint16) bool {
	low, high := localPorts()
	return port >= low && port <= high
}

// localPorts returns the range of those ports, which is the same for IPv4 and IPv6.
func localPorts() (low, high uint16) {
	high = math.MaxUint16
	if text, err := os.ReadFile("/proc/sys/net/ipv4/ip_local_port_range"); err == nil {
		fmt.Sscan(string(text), &low, &high)
	}
	return low, high
}
