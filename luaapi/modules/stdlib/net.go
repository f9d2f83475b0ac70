package stdlib

import (
	"context"
	"io"
	"net"
	"net/http/httptrace"
	"net/netip"
	"sync/atomic"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/internal/dns"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
)

// A connection counts against the policy's limit of sockets, and closes with its task. Outside health checks, TCP uses
// keepalives. A timeout says if it was still waiting for DNS.

// socketDialer opens connections for the modules tcp, tls and udp, and counts them.
type socketDialer struct {
	*host.Slots
	mocks *host.Mocks
}

// A dialOptions says where to connect, and how.
type dialOptions struct {
	addr    string // as given
	timeout time.Duration
	route   connect.Route
	proxy   connect.ProxyProtocol // the header that is sent first, over TCP only
	unix    unixSocket            // that addr names, for tcp.connect only
}

// readDialArguments reads the arguments of tcp.connect and udp.connect.
func readDialArguments(L *lua.LState, what string, read func(string, *args.Fields) dialOptions) dialOptions {
	addr := argAddress(L, what)
	if L.Get(2) == lua.LNil {
		return dialOptions{addr: addr, timeout: defaultTimeout(L)}
	}
	f := args.Optional(L, 2, what)
	to := read(addr, f)
	f.Raise()
	return to
}

// argAddress returns argument 1: a host and a port.
func argAddress(L *lua.LState, what string) string {
	addr := object.ArgText(L, 1, what)
	if host, port, err := net.SplitHostPort(addr); err != nil || host == "" || port == "" {
		L.RaiseError(`%s: argument 1: want an address such as "10.0.0.1:25", got %s`, what, args.Show(L.Get(1)))
	}
	return addr
}

// readDialOptions reads how to connect.
func readDialOptions(addr string, f *args.Fields) dialOptions {
	return dialOptions{addr: addr, timeout: readTimeout(f), route: settings.ReadOutgoing(f)}
}

// readTCPOptions reads how to connect over TCP.
func readTCPOptions(addr string, f *args.Fields) dialOptions {
	to := readDialOptions(addr, f)
	to.proxy = settings.ReadProxyProtocol(f)
	return to
}

// dial connects. The socket is closed when ctx ends, which is the context of the task.
func (d *socketDialer) dial(ctx context.Context, network string, to dialOptions) (*socket, error) {
	if err := d.Take(1); err != nil {
		return nil, err
	}
	var lookup lookupWatch
	host.SetProgress(ctx, func() string { return "not connected to " + to.addr + lookup.note() })
	host.SetContact(ctx, check.NoContact)
	check.TranscriptOf(ctx).ConnectingTo(to.addr)

	deadline, hasDeadline := ctx.Deadline()
	conn, err := d.connect(ctx, network, to, &lookup)
	if err != nil {
		d.Free(1)
		if hasDeadline && time.Until(deadline) <= 0 {
			// The dialer has used the deadline of the check, which another of its tasks may have postponed since.
			<-ctx.Done()
		}
		if host.IsTimeout(err) {
			return nil, host.NoAnswer(to.timeout, lookup.note())
		}
		return nil, host.NetworkFailure(err, to.timeout)
	}

	keepAlive(ctx, conn)
	s := newSocket(ctx, to.addr, conn, d.Slots)
	if err := d.sendProxyHeader(ctx, s, to); err != nil {
		s.close()
		return nil, host.NetworkFailure(err, to.timeout)
	}
	return s, nil
}

// connect opens the connection. If the address has a host name, lookup follows its resolution.
func (d *socketDialer) connect(
	ctx context.Context, network string, to dialOptions, lookup *lookupWatch,
) (net.Conn, error) {
	if to.unix.isSet() {
		ctx, cancel := context.WithTimeout(ctx, to.timeout)
		defer cancel()
		return to.unix.dialIn(ctx, d.mocks)
	}
	if _, err := netip.ParseAddrPort(to.addr); err != nil {
		ctx = lookup.attach(ctx)
	}
	dialer := to.route.Dialer()
	dialer.Timeout = to.timeout
	if network == "udp" && to.route.Source.IsValid() {
		dialer.LocalAddr = &net.UDPAddr{IP: to.route.Source.AsSlice()}
	}
	return dialIn(ctx, d.mocks, dialer, network, to.addr)
}

// dialNetwork opens a real connection. Over TCP to an IP address, it connects as built-in checks do.
func dialNetwork(ctx context.Context, d net.Dialer, network, addr string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(addr)
	if err == nil && network == "tcp" {
		return connect.DialTCP(ctx, d, to)
	}
	return dns.Dialer{Base: d}.DialContext(ctx, network, addr)
}

// sendProxyHeader sends the header if there is one. A simulated server gets none, so that a test needs no other mocks
// with it.
func (d *socketDialer) sendProxyHeader(ctx context.Context, s *socket, to dialOptions) error {
	if to.proxy == "" || d.mocks != nil {
		return nil
	}
	done := s.limit(ctx, to.timeout)
	defer done()
	_, err := io.WriteString(s.raw, to.proxy.HeaderOn(s.raw))
	return err
}

// dialStream is like dial, for a TCP connection.
func (d *socketDialer) dialStream(ctx context.Context, to dialOptions) (*stream, error) {
	s, err := d.dial(ctx, "tcp", to)
	if err != nil {
		return nil, err
	}
	host.SetContact(ctx, check.Accepted)
	return &stream{socket: s, conn: s.raw}, nil
}

// keepAliveConfig gives a silent server up after 150 seconds. With less patience, a short partition would break a slow
// request. A server that has rebooted resets the connection at the first probe.
var keepAliveConfig = net.KeepAliveConfig{Enable: true, Idle: 15 * time.Second, Interval: 15 * time.Second, Count: 9}

// keepAlive makes the kernel probe an idle TCP connection, because nothing else tells a task that only reads that its
// server is gone. It does nothing for a health check, which has a deadline, and runs too often to pay for the system calls.
func keepAlive(ctx context.Context, conn net.Conn) {
	_, isOfCheck := host.CheckDeadline(ctx)
	if isOfCheck {
		return
	}
	switch conn := conn.(type) {
	case *net.TCPConn:
		// This fails only if the connection is closed, which its next use reports.
		_ = conn.SetKeepAliveConfig(keepAliveConfig)
	case interface{ NetConn() net.Conn }:
		keepAlive(ctx, conn.NetConn())
	}
}

// A lookupWatch knows whether a connection still waits for DNS, so that a timeout is not blamed on a server that was
// never contacted. It is safe for concurrent use.
type lookupWatch struct {
	name atomic.Pointer[string] // nil unless a lookup is pending
}

// attach returns a context whose lookups are watched. The hooks also work for a dialer outside HTTP.
func (w *lookupWatch) attach(ctx context.Context) context.Context {
	return httptrace.WithClientTrace(ctx, w.hooks())
}

func (w *lookupWatch) hooks() *httptrace.ClientTrace {
	return &httptrace.ClientTrace{
		DNSStart: func(info httptrace.DNSStartInfo) { w.name.Store(&info.Host) },
		// DNSDone would not do, because it is also called when the lookup times out.
		ConnectStart: func(_, _ string) { w.end() },
	}
}

func (w *lookupWatch) end() { w.name.Store(nil) }

// note returns what to append to the reason for a timeout. It is empty unless a lookup is pending.
func (w *lookupWatch) note() string {
	name := w.name.Load()
	if name == nil {
		return ""
	}
	return "; DNS has not resolved " + *name
}
