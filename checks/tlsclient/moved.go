package tlsclient

import (
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"slices"
	"time"
)

// A silent name server must leave most of its time to a request, whose connection probably still works.
const (
	maxLookupTime     = time.Second
	lookupTimeDivisor = 4
)

// A Resolver returns the addresses, with their ports, that a dial would try.
type Resolver interface {
	Resolve(ctx context.Context, network, address string) ([]string, error)
}

// HasMoved reports whether the host name of a connection from a [NewHTTPTransport] has lost the connection's address. It
// is false if the lookup fails, or if the last one is less than maxAge ago. Call it in the hook GotConn of a request.
func HasMoved(ctx context.Context, conn net.Conn, r Resolver, maxAge time.Duration) bool {
	switch conn := conn.(type) {
	case *tls.Conn:
		return HasMoved(ctx, conn.NetConn(), r, maxAge)
	case *requestConn:
		return conn.hasMoved(ctx, r, maxAge)
	}
	return false
}

func (c *requestConn) hasMoved(ctx context.Context, r Resolver, maxAge time.Duration) bool {
	_, err := netip.ParseAddrPort(c.dialled)
	hasName := err != nil
	if !hasName || time.Since(c.resolvedAt) < maxAge {
		return false
	}

	limit := maxLookupTime
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline)/lookupTimeDivisor)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	addresses, err := r.Resolve(ctx, "tcp", c.dialled)
	c.resolvedAt = time.Now()
	return err == nil && !slices.Contains(addresses, c.RemoteAddr().String())
}
