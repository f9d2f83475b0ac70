package dns

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	// spareDelay is how long a name server has before the next one is asked as well. The system's
	// resolver would wait five seconds for each query, which is all the time that most callers have.
	spareDelay = 300 * time.Millisecond

	// addressDelay is how long an address has before the next one is tried as well, as in RFC 8305.
	addressDelay = 300 * time.Millisecond

	maxServers = 3 // of resolv.conf(5)
)

var errOnlyResolving = errors.New("the dialer only resolves the name")

// A Dialer connects to host names even if the first name servers of /etc/resolv.conf, or the first addresses
// of the name, are silent.
//
// It uses the first addresses that any server returns. Only the system's resolver can report that a name
// does not exist, so a slow server that knows private names is not overruled by one that does not.
type Dialer struct {
	Base net.Dialer // without ControlContext and Deadline; use Control and Timeout
}

// DialContext is like [net.Dialer.DialContext].
func (d Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if _, err := netip.ParseAddrPort(address); err == nil {
		return d.Base.DialContext(ctx, network, address)
	}
	return d.dialWithSpares(ctx, network, address, spareServers())
}

// Resolve returns the addresses, with their ports, that [Dialer.DialContext] would try.
func (d Dialer) Resolve(ctx context.Context, network, address string) ([]string, error) {
	return d.resolveWithSpares(ctx, network, address, spareServers())
}

// spareServers returns the system's name servers after the first.
func spareServers() []netip.AddrPort {
	system, err := System()
	if err != nil {
		return nil // The name may still be in /etc/hosts.
	}
	return system.Servers[1:min(len(system.Servers), maxServers)]
}

// dialWithSpares resolves the name in address and connects to it, both within the timeout of Base.
func (d Dialer) dialWithSpares(ctx context.Context, network, address string, spares []netip.AddrPort) (net.Conn, error) {
	if d.Base.Timeout > 0 { // a dialer that starts later gets no more time
		d.Base.Deadline = time.Now().Add(d.Base.Timeout)
	}
	addresses, err := d.resolveWithSpares(ctx, network, address, spares)
	if err != nil {
		return nil, err
	}
	return d.dialAny(ctx, network, addresses)
}

// resolveWithSpares asks the resolver of Base, and one more spare name server after each spareDelay.
func (d Dialer) resolveWithSpares(ctx context.Context, network, address string, spares []netip.AddrPort) ([]string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	fromSpares := make(chan []string, len(spares))
	for i, server := range spares {
		spare := d.Base
		spare.Resolver = resolverAt(server)
		timer := time.AfterFunc(time.Duration(i+1)*spareDelay, func() {
			addresses, err := addressesFor(ctx, spare, network, address)
			if err == nil {
				fromSpares <- addresses
				cancel()
			}
		})
		defer timer.Stop()
	}
	addresses, err := addressesFor(ctx, d.Base, network, address)
	if err != nil && len(fromSpares) > 0 {
		return <-fromSpares, nil
	}
	return addresses, err
}

// resolverAt returns a resolver that is like the system's, but sends all queries to one server.
func resolverAt(server netip.AddrPort) *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, server.String())
	}}
}

// addressesFor returns the addresses that d would connect to, of which there is at least one. Unlike a plain lookup, it
// leaves out those that do not suit the network or the source address, and has the errors and the trace of a dial.
func addressesFor(ctx context.Context, d net.Dialer, network, address string) ([]string, error) {
	var all []string
	d.FallbackDelay = -1 // one address at a time
	d.Control = func(_, resolved string, _ syscall.RawConn) error {
		all = append(all, resolved)
		return errOnlyResolving
	}
	_, err := d.DialContext(ctx, network, address)
	if len(all) == 0 {
		return nil, err
	}
	return withOtherFamilySecond(all), nil
}

// withOtherFamilySecond reorders addresses, so that a broken IPv6 or IPv4 costs only one addressDelay.
func withOtherFamilySecond(all []string) []string {
	isIPv6 := func(address string) bool { return strings.HasPrefix(address, "[") }
	other := slices.IndexFunc(all, func(address string) bool { return isIPv6(address) != isIPv6(all[0]) })
	if other > 1 {
		all[1], all[other] = all[other], all[1]
	}
	return all
}

// dialAny returns the first connection that opens, and leaves no other. It begins with the first address, and tries
// the rest as well once that has failed or addressDelay has passed. If all fail, the error is that of the first.
func (d Dialer) dialAny(ctx context.Context, network string, addresses []string) (net.Conn, error) {
	if len(addresses) == 1 || ctx.Err() != nil {
		return d.Base.DialContext(ctx, network, addresses[0])
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	headStart, endHeadStart := context.WithTimeout(ctx, addressDelay)
	defer endHeadStart()
	fromRest := make(chan net.Conn, 1) // nil if the rest has failed
	go func() {
		<-headStart.Done()
		conn, err := d.dialAny(ctx, network, addresses[1:])
		if err == nil {
			cancel()
		}
		fromRest <- conn
	}()

	first, err := d.Base.DialContext(ctx, network, addresses[0])
	if err == nil {
		cancel()
	}
	endHeadStart()
	other := <-fromRest
	if other == nil {
		return first, err
	}
	if first != nil {
		first.Close()
	}
	return other, nil
}
