package database

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"

	"luavs/checks/check"
	"luavs/checks/tlsclient"
)

// maxReceived bounds what a server may send in one run, in bytes.
const maxReceived = 1 << 20

var errExhausted = fmt.Errorf("more than %d bytes", maxReceived)

// A serverConn is the connection that a driver uses. It limits what the server may send, and
// remembers why reading ended, since drivers replace that error by one of their own.
type serverConn struct {
	net.Conn
	addr netip.AddrPort // the server's
	tls  *tls.Config    // for a login over TLS; nil for one without

	password string // for the login of this run

	runID check.RunID // what the server has reported over this connection

	reading sync.Mutex // pgx reads in two goroutines at once when it gives up on a server
	left    int        // how many bytes the server may still send

	mu  sync.Mutex // a driver may read in a goroutine of its own
	end error      // the first error of Read
}

// Read implements net.Conn.
func (c *serverConn) Read(p []byte) (int, error) {
	c.reading.Lock()
	defer c.reading.Unlock()
	if c.left == 0 {
		return 0, c.ended(errExhausted)
	}
	n, err := c.Conn.Read(p[:min(len(p), c.left)])
	c.left -= n
	if err != nil {
		return n, c.ended(err)
	}
	return n, nil
}

// isExhausted reports whether reading has ended at the limit. It does not wait for a read that is under way.
func (c *serverConn) isExhausted() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.end == errExhausted
}

// firstRowsDecide returns run without the error for a result that exceeds the limit after some rows.
func (c *serverConn) firstRowsDecide(run queryFunc) queryFunc {
	return func(query string, each func(row)) error {
		hasRows := false
		err := run(query, func(values row) {
			hasRows = true
			each(values)
		})
		if hasRows && c.isExhausted() {
			return nil
		}
		return err
	}
}

func (c *serverConn) ended(err error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.end == nil {
		c.end = err
	}
	return err
}

// fault returns the fault behind an error of a driver that is no answer of a server of a kind,
// such as "MySQL".
func (c *serverConn) fault(r *check.Run, kind string, err error) error {
	c.mu.Lock()
	end := c.end
	c.mu.Unlock()
	var cert *tls.CertificateVerificationError
	switch {
	case errors.As(err, &cert) || check.IsTLSError(err):
		return tlsclient.Fault(r, err)
	case end != nil:
		return check.ProtocolFault("answer", end)
	}
	return check.Faultf(check.Protocol, "the answer is not %s's", kind)
}
