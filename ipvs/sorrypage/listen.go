package sorrypage

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// listen listens at an address, which this machine need not have yet: another director may have it.
func listen(addr netip.AddrPort) (net.Listener, error) {
	free := func(_, _ string, c syscall.RawConn) (err error) {
		failed := c.Control(func(fd uintptr) {
			if addr.Addr().Is4() {
				err = unix.SetsockoptInt(int(fd), unix.SOL_IP, unix.IP_FREEBIND, 1)
			} else {
				err = unix.SetsockoptInt(int(fd), unix.SOL_IPV6, unix.IPV6_FREEBIND, 1)
			}
		})
		if failed != nil {
			return failed
		}
		return err
	}
	return (&net.ListenConfig{Control: free}).Listen(context.Background(), "tcp", addr.String())
}

// maxConns is how many connections are served at once. Further ones wait in the kernel.
const maxConns = 2048

// connLimit has a token for each connection of all listeners.
type connLimit chan struct{}

// wait returns when all connections are closed. No listener may accept any more.
func (c connLimit) wait() {
	for range cap(c) {
		c <- struct{}{}
	}
}

// listener returns l with the limit.
func (c connLimit) listener(l net.Listener) net.Listener { return limitedListener{l, c} }

type limitedListener struct {
	net.Listener
	limit connLimit
}

// Accept returns the next connection once there are fewer than maxConns.
func (l limitedListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	l.limit <- struct{}{}
	return &limitedConn{Conn: c, release: sync.OnceFunc(func() { <-l.limit })}, nil
}

// limitedConn frees its place when it is closed.
type limitedConn struct {
	net.Conn
	release func()
}

// CloseWrite lets package http end the connection without a reset, which would take the response from
// a client that is still sending.
func (c *limitedConn) CloseWrite() error {
	if tcp, ok := c.Conn.(*net.TCPConn); ok {
		return tcp.CloseWrite()
	}
	return nil
}

// Close implements [net.Conn].
func (c *limitedConn) Close() error {
	defer c.release()
	return c.Conn.Close()
}
