package work

import (
	"context"
	"net/netip"

	"luavs/ipvs"
)

// A Mandate names the servers on which a bare rs:resume() may end what an operator has set. Only work that reacts to
// that server, or that an operator has typed, can know why it is out of rotation. The zero Mandate covers no server,
// so work that was given none leaves operators' drains alone.
type Mandate struct {
	coversAll bool
	service   ipvs.ServiceKey
	server    netip.AddrPort
}

// ForAllServers returns the mandate of code that an operator runs.
func ForAllServers() Mandate { return Mandate{coversAll: true} }

// ForServer returns the mandate of a handler whose event is about one real server. The zero address matches no server.
func ForServer(service ipvs.ServiceKey, server netip.AddrPort) Mandate {
	return Mandate{service: service, server: server}
}

// Covers reports whether the mandate includes a real server of a virtual server.
func (m Mandate) Covers(service ipvs.ServiceKey, server netip.AddrPort) bool {
	return m.coversAll || m == ForServer(service, server)
}

// mandateKey is the context key of a [Mandate].
type mandateKey struct{}

// WithMandate returns a context whose work has a mandate.
func WithMandate(ctx context.Context, m Mandate) context.Context {
	return context.WithValue(ctx, mandateKey{}, m)
}

// MandateOf returns what [WithMandate] has recorded, or the zero Mandate.
func MandateOf(ctx context.Context) Mandate {
	m, _ := ctx.Value(mandateKey{}).(Mandate)
	return m
}
