package stdlib

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/checks/transcript"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/object"
	"luavs/luaapi/settings"
)

// socketDialer opens connections for the modules tcp, tls and udp, and counts them.
type socketDialer struct {
	*host.Slots
	world *host.World
}

// A dialOptions says where to connect, and how.
type dialOptions struct {
	addr    string // as given
	timeout time.Duration
	route   checks.Route
	proxy   checks.ProxyProtocol // the header that is sent first, over TCP only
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

// dial connects. The connection closes when ctx ends, which is the context of the task.
func (s *socketDialer) dial(ctx context.Context, network string, to dialOptions) (conn net.Conn, end func(), err error) {
	if err := s.Take(1); err != nil {
		return nil, nil, err
	}
	var lookup lookupWatch
	host.SetProgress(ctx, func() string { return "not connected to " + to.addr + lookup.note() })
	transcript.From(ctx).ConnectingTo(to.addr)
	dialer := to.route.Dialer()
	dialer.Timeout = to.timeout
	if network == "udp" && to.route.Source.IsValid() {
		dialer.LocalAddr = &net.UDPAddr{IP: to.route.Source.AsSlice()}
	}
	conn, err = connect(lookup.attach(ctx), s.world, dialer, network, to.addr)
	if err == nil {
		err = s.sendProxyHeader(ctx, conn, to)
	}
	if err != nil {
		s.Free(1)
		if isTimeout(err) {
			return nil, nil, noAnswer(to.timeout, lookup.note())
		}
		return nil, nil, netFailure(err, to.timeout)
	}
	closing := sync.OnceFunc(func() {
		conn.Close()
		s.Free(1)
	})
	stop := context.AfterFunc(ctx, closing)
	return conn, func() {
		stop()
		closing()
	}, nil
}

// sendProxyHeader sends the header if there is one, and closes the connection if that fails. A simulated
// server gets none, so that a test needs no other mocks with it.
func (s *socketDialer) sendProxyHeader(ctx context.Context, conn net.Conn, to dialOptions) error {
	if to.proxy == "" || s.world != nil {
		return nil
	}
	defer withDeadline(ctx, conn, to.timeout)()
	_, err := io.WriteString(conn, to.proxy.HeaderOn(conn))
	if err != nil {
		conn.Close()
	}
	return err
}

// withDeadline limits the operations on a connection to a timeout, and interrupts them
// when ctx ends. Call the returned function after them.
func withDeadline(ctx context.Context, conn net.Conn, timeout time.Duration) (release func()) {
	conn.SetDeadline(time.Now().Add(timeout))
	ended := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		conn.SetDeadline(time.Unix(1, 0))
		close(ended)
	})
	return func() {
		if !stop() {
			<-ended // otherwise it could interrupt the next operation
		}
	}
}

// noAnswer returns the failure of a call that has timed out. The note is appended to its reason.
func noAnswer(timeout time.Duration, note string) error {
	return &host.Failure{Cause: checks.Timeout, Reason: fmt.Sprintf("no answer within %v%s", timeout, note)}
}

// netFailure returns the error of a connection as one line, with its cause.
func netFailure(err error, timeout time.Duration) error {
	switch {
	case err == nil:
		return nil
	case isTimeout(err):
		return noAnswer(timeout, "")
	case errors.Is(err, net.ErrClosed):
		return &host.Failure{Cause: checks.Local, Reason: "the connection is closed"}
	case errors.Is(err, io.EOF):
		return &host.Failure{Cause: checks.Protocol, Reason: "the server closed the connection"}
	}
	cause, reason := checks.Blame(err)
	return &host.Failure{Cause: cause, Reason: reason}
}

func isTimeout(err error) bool {
	var timedOut net.Error
	return errors.As(err, &timedOut) && timedOut.Timeout()
}
