package httpcheck

import (
	"errors"
	"net"
	"net/http"
	"net/netip"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
	"luavs/checks/connect"
)

// IdleLimit is how long an idle connection stays open for the next run.
const IdleLimit = time.Minute

// idleConns holds the connections that a check with Reuse keeps between its runs: at most one to each server. No
// goroutine waits for them.
type idleConns struct {
	mu      sync.Mutex
	conns   map[connKey]*idleConn
	enabled bool
}

// A connKey identifies the server of a connection. The mark distinguishes servers that are reached through the same
// virtual address.
type connKey struct {
	server, address netip.AddrPort
	mark            uint32
}

// keyOf returns the key of a target.
func keyOf(route connect.Route, t check.Target) connKey {
	return connKey{server: t.Addr, address: route.Address(t), mark: t.PathMark}
}

// An idleConn is a connection between two runs. Its timer closes it.
type idleConn struct {
	*connection
	timer *time.Timer
}

// take attaches the idle connection to a server to the run, and returns it. It returns nil if there is none, if the
// server has closed it, or if it is outdated.
func (pool *idleConns) take(r *check.Run, to connKey, isOutdated func(*connection) bool) *connection {
	pool.mu.Lock()
	idle := pool.conns[to]
	delete(pool.conns, to)
	pool.mu.Unlock()
	if idle == nil {
		return nil
	}
	isInTime := idle.timer.Stop()
	if !isInTime {
		// The timer has fired, and closes the connection.
		return nil
	}
	if isOutdated(idle.connection) || !isOpenAndIdle(idle.tcp) {
		connect.Close(idle.tcp)
		return nil
	}

	idle.isReused = true
	idle.release = connect.Attach(r, idle.tcp)
	r.AddStep("connection reused")
	r.Expires = idle.expires
	// If the server has died meanwhile, this connection is closed at the timeout, and the next run finds that out.
	r.Contact = check.Accepted
	return idle.connection
}

// isOutdated reports whether a kept connection needs a new handshake: our credentials have changed, or the server's
// certificate would no longer pass. Only a handshake shows whether the server has renewed it.
func (c *HTTPCheck) isOutdated(conn *connection) bool {
	if c.tls == nil {
		return false
	}
	margin := max(c.settings.WarnBefore, c.settings.FailBefore)
	judgesExpiry := margin > 0 || !c.settings.InsecureSkipVerify
	isExpiring := judgesExpiry && time.Until(conn.expires) < margin
	return isExpiring || c.tls.Credentials() != conn.credentials
}

// put keeps a connection for the next run. It reports whether it did.
func (pool *idleConns) put(c *connection) bool {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	if !pool.enabled || pool.conns[c.key] != nil {
		return false
	}
	isUsable := c.release()
	if !isUsable {
		return false
	}
	idle := &idleConn{connection: c}
	idle.timer = time.AfterFunc(IdleLimit, func() { pool.expire(idle) })
	pool.conns[c.key] = idle
	return true
}

// expire closes a connection that has been idle for too long.
func (pool *idleConns) expire(idle *idleConn) {
	pool.mu.Lock()
	if pool.conns[idle.key] == idle {
		delete(pool.conns, idle.key)
	}
	pool.mu.Unlock()
	idle.tcp.Close()
}

// close closes all connections. Later runs keep none.
func (pool *idleConns) close() {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	pool.enabled = false
	for _, idle := range pool.conns {
		idle.timer.Stop()
		idle.tcp.Close()
	}
	clear(pool.conns)
}

// canBeReused reports whether the server accepts another request on the connection, after a response that was read to
// its end.
func (c *connection) canBeReused(response *http.Response) bool {
	return !response.Close && response.StatusCode != http.StatusSwitchingProtocols && c.http.isReusable()
}

// wasClosedByServer reports whether err on a reused connection means that the server had closed it: no byte came back
// after the request.
func (c *connection) wasClosedByServer(err error) bool {
	return c.isReused && c.http.isSilent() && !errors.Is(err, os.ErrDeadlineExceeded)
}

// isOpenAndIdle reports whether a connection is open and has nothing to read. Servers that close an idle connection
// send a FIN, some send a response first.
func isOpenAndIdle(conn *net.TCPConn) bool {
	raw, err := conn.SyscallConn()
	if err != nil {
		return false
	}
	var peekErr error
	raw.Control(func(fd uintptr) {
		_, _, peekErr = unix.Recvfrom(int(fd), make([]byte, 1), unix.MSG_PEEK|unix.MSG_DONTWAIT)
	})
	return peekErr == unix.EAGAIN
}
