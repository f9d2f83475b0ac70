package engine

import (
	"context"
	"net/netip"
	"slices"

	"luavs/engine/journal"
	"luavs/engine/server"
)

// maxListed is how many names a message lists.
const maxListed = 20

// serverRef is a server of a service, with the names by which operators can refer to both.
type serverRef struct {
	loop *policyLoop
	journal.Subject
}

// refOf returns the reference to a server of s.
func (l *policyLoop) refOf(s *service, srv *server.Server) serverRef {
	return serverRef{l, s.subject(srv)}
}

func (r serverRef) serverLabel() string  { return label(r.Addr, r.Server) }
func (r serverRef) serviceLabel() string { return label(r.Service, r.Name) }

// label returns an address, with its name if that is another text.
func label(addr, name string) string {
	if name == "" || name == addr {
		return addr
	}
	return addr + " (" + name + ")"
}

// A serverFilter says whether a server may be meant, without making texts of its address.
type serverFilter func(addr netip.AddrPort, name string) bool

// collect returns what a function finds in each loop for the name or address of a server. If that is nothing,
// it returns what it finds for all servers, so that an error can list them.
func collect[T any](ctx context.Context, loops loopSet, server string, of func(*policyLoop, serverFilter) []T) (all []T, err error) {
	withPort, _ := netip.ParseAddrPort(server)
	ip, _ := netip.ParseAddr(server)
	isMeant := func(addr netip.AddrPort, name string) bool {
		return addr == withPort || addr.Addr() == ip || name == server
	}
	all, err = collectWith(ctx, loops, isMeant, of)
	if err != nil || len(all) > 0 {
		return all, err
	}
	return collectWith(ctx, loops, everyServer, of)
}

func everyServer(netip.AddrPort, string) bool { return true }

// collectWith returns what a function finds in each loop for a filter.
func collectWith[T any](ctx context.Context, loops loopSet, wanted serverFilter, of func(*policyLoop, serverFilter) []T) (all []T, err error) {
	for _, l := range loops {
		if err := l.do(ctx, func() error { all = append(all, of(l, wanted)...); return nil }); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// names returns the different names of all, sorted. An empty one becomes "one without a name".
func names[T any](all []T, of func(T) string) (found []string) {
	for _, a := range all {
		name := of(a)
		if name == "" {
			name = "one without a name"
		}
		found = append(found, name)
	}
	slices.Sort(found)
	return slices.Compact(found)
}
