package proxy

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// lab is a proxy with one service, and servers that answer with their name.
type lab struct {
	t     *testing.T
	proxy *Proxy
	spec  ipvs.Service

	// serverFamily is that of the servers that are started next.
	serverFamily ipvs.Family
}

func newLab(t *testing.T, scheduler string, vip string) *lab {
	t.Helper()
	return startLab(t, ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort(vip)), Scheduler: scheduler})
}

func startLab(t *testing.T, spec ipvs.Service) *lab {
	t.Helper()
	return startLabWith(t, spec, Options{})
}

func startLabWith(t *testing.T, spec ipvs.Service, o Options) *lab {
	t.Helper()
	p, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Close() })
	l := &lab{t, p, spec, spec.Family}
	l.apply(ipvs.Change{Op: ipvs.AddService, Service: l.spec})
	return l
}

func (l *lab) apply(c ipvs.Change) {
	l.t.Helper()
	if errs := l.proxy.Apply([]ipvs.Change{c}); errs != nil {
		l.t.Fatal(errs[0])
	}
}

func (l *lab) set(op ipvs.Op, d ipvs.Destination) {
	l.t.Helper()
	l.apply(ipvs.Change{Op: op, Service: l.spec, Destination: d})
}

// serve starts a server, which handles each connection, and adds it.
func (l *lab) serve(weight int, handle func(net.Conn)) ipvs.Destination {
	l.t.Helper()
	network, at := "tcp4", "127.0.0.1:0"
	if l.serverFamily == ipvs.INET6 {
		network, at = "tcp6", "[::1]:0"
	}
	ln, err := net.Listen(network, at)
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { ln.Close() })
	go serveEach(ln, handle)
	d := ipvs.Destination{Addr: ln.Addr().(*net.TCPAddr).AddrPort(), Weight: weight}
	l.set(ipvs.AddDestination, d)
	return d
}

func serveEach(ln net.Listener, handle func(net.Conn)) {
	for {
		c, err := ln.Accept()
		if err != nil {
			return
		}
		go func() {
			defer c.Close()
			handle(c)
		}()
	}
}

// named answers with a name, and ends when the client does.
func named(name string) func(net.Conn) {
	return func(c net.Conn) {
		io.WriteString(c, name)
		io.Copy(io.Discard, c)
	}
}

func (l *lab) dial() *net.TCPConn {
	l.t.Helper()
	c, err := l.connect()
	if err != nil {
		l.t.Fatal(err)
	}
	return c
}

func (l *lab) connect() (*net.TCPConn, error) {
	c, err := net.Dial("tcp", l.proxy.Addr(l.spec.ServiceKey).String())
	if err != nil {
		return nil, err
	}
	c.SetDeadline(time.Now().Add(time.Minute))
	l.t.Cleanup(func() { c.Close() })
	return c.(*net.TCPConn), nil
}

// ask returns the answer to a client that sends nothing.
func (l *lab) ask() string {
	l.t.Helper()
	c, err := l.connect()
	if errors.Is(err, syscall.ECONNRESET) { // a reset may come before Dial returns
		return "reset"
	}
	if err != nil {
		l.t.Fatal(err)
	}
	c.CloseWrite()
	answer, err := io.ReadAll(c)
	if err != nil {
		return "reset"
	}
	return string(answer)
}

func (l *lab) answers(n int) string {
	l.t.Helper()
	var all []string
	for range n {
		all = append(all, l.ask())
	}
	return strings.Join(all, " ")
}

func (l *lab) entry() ipvs.Entry {
	l.t.Helper()
	table, err := l.proxy.Table(l.spec.ServiceKey)
	if err != nil || len(table) != 1 {
		l.t.Fatalf("got %v, %v", table, err)
	}
	return table[0]
}

func (l *lab) await(what string, is func(ipvs.Entry) bool) {
	l.t.Helper()
	servertest.Await(l.t, func() error {
		got := l.entry()
		return servertest.Want(is(got), "%s: got %+v", what, got)
	})
}
