package control

import (
	"context"
	"net/netip"
	"slices"

	"luavs/engine/health/server"
	"luavs/engine/model/history"
)

// A serverRef identifies a server of a service by the names and addresses with which operators refer to them. Addr and
// Server are the address and the name of the server; Service and Name are those of its service.
type serverRef struct {
	loop *policyLoop
	history.Subject
}

// refOf returns the reference to a server of s, or to the service alone if srv is nil.
func (l *policyLoop) refOf(s *service, srv *server.Server) serverRef {
	return serverRef{l, s.subject(srv)}
}

func (r serverRef) serverLabel() string { return label(r.Addr, r.Server) }

func (r serverRef) serviceLabel() string { return label(r.Service, r.Name) }

// isWithin reports whether the server is in one of the named services. A nil list allows all services.
func (r serverRef) isWithin(services *[]string) bool {
	return services == nil || slices.ContainsFunc(*services, r.IsService)
}

// label formats an address for a message, followed by its name if it has one.
func label(addr, name string) string {
	if name == "" || name == addr {
		return addr
	}
	return addr + " (" + name + ")"
}

// A serverFilter reports whether a server might match a request. It is a cheap first selection, which avoids formatting
// the addresses of all servers.
type serverFilter func(addr netip.AddrPort, name string) bool

// A finder returns the candidates for a request in one loop, such as servers or checks. It runs in that loop.
type finder[T any] func(*policyLoop, serverFilter) []T

// collectCandidates returns the candidates in all loops for the name or address of a server. If there are none, it
// returns the candidates for all servers, so that the error message can list them. The caller must therefore match the
// result against the name before it acts on any candidate.
func collectCandidates[T any](ctx context.Context, loops loopSet, nameOrAddr string, find finder[T]) ([]T, error) {
	// The errors are ignored, because a name need not be an address.
	withPort, _ := netip.ParseAddrPort(nameOrAddr)
	ip, _ := netip.ParseAddr(nameOrAddr)
	matches := func(addr netip.AddrPort, name string) bool {
		isSameAddr := addr == withPort || addr.Addr() == ip
		hasAddr := addr.IsValid() && isSameAddr
		return hasAddr || name == nameOrAddr
	}
	found, err := collectWith(ctx, loops, matches, find)
	if err != nil || len(found) > 0 {
		return found, err
	}
	return collectWith(ctx, loops, everyServer, find)
}

func everyServer(netip.AddrPort, string) bool { return true }

// collectWith returns the candidates in all loops for the servers that match a filter.
func collectWith[T any](ctx context.Context, loops loopSet, wanted serverFilter, find finder[T]) ([]T, error) {
	var all []T
	for _, l := range loops {
		err := l.callBeforeCycle(ctx, func() { all = append(all, find(l, wanted)...) })
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}
