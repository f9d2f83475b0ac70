package server

import (
	"fmt"
	"net/netip"
	"slices"

	"luavs/engine/health"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// List is the server list of a service: declared servers in their order, then the others.
type List []*Server

// Find returns the server with an address, or nil.
func (l List) Find(addr netip.AddrPort) *Server {
	for _, srv := range l {
		if srv.Addr() == addr {
			return srv
		}
	}
	return nil
}

// IsDown reports whether the server with an address is known to be down.
func (l List) IsDown(addr netip.AddrPort) bool {
	srv := l.Find(addr)
	return srv != nil && srv.health == health.StateDown
}

// Up returns the destinations of the servers that are up, by address. This is the decision for a
// service without a policy function.
func (l List) Up() []ipvs.Destination {
	return plan.SortMembers(l.destinations(func(srv *Server) bool { return srv.state == health.StateUp }))
}

// Early returns the destinations that may enter rotation before the first decision: of servers that
// are up, except backups and those that the last decision before the start did not select.
func (l List) Early() []ipvs.Destination {
	return l.destinations(func(srv *Server) bool { return srv.state == health.StateUp && !srv.passedOver && !srv.IsBackup() })
}

// HasBackups reports whether a server is a backup by its tags.
func (l List) HasBackups() bool { return slices.ContainsFunc(l, (*Server).IsBackup) }

// KeepsOneUp reports whether a server that is up is among new declarations.
func (l List) KeepsOneUp(all []Declaration) bool {
	known := l.Index()
	for i, d := range all {
		if srv := known.Find(i, d.Destination.Addr); srv != nil && srv.State() == health.StateUp {
			return true
		}
	}
	return false
}

func (l List) destinations(some func(*Server) bool) []ipvs.Destination {
	number := 0
	for _, srv := range l {
		if some(srv) {
			number++
		}
	}
	all := make([]ipvs.Destination, 0, number)
	for _, srv := range l {
		if some(srv) {
			all = append(all, srv.Destination())
		}
	}
	return all
}

// Index finds servers of a list by address. It makes a map only for those that are not where they
// are expected.
type Index struct {
	list   List
	byAddr map[netip.AddrPort]*Server
}

// Index returns an index of the list as it is now.
func (l List) Index() Index { return Index{list: l} }

// Find returns the server with an address, or nil. Place is where it is expected in the list.
func (x *Index) Find(place int, addr netip.AddrPort) *Server {
	if place < len(x.list) && x.list[place].Addr() == addr {
		return x.list[place]
	}
	if x.byAddr == nil {
		x.byAddr = make(map[netip.AddrPort]*Server, len(x.list))
		for _, srv := range x.list {
			x.byAddr[srv.Addr()] = srv
		}
	}
	return x.byAddr[addr]
}

// Match returns the servers for new declarations, and the removed ones. It calls keep for a server
// that is declared again, and create for a new one.
func (l List) Match(all []Declaration, keep func(*Server, Declaration), create func(Declaration) *Server) (next, removed List) {
	known := l.Index()
	next = make(List, len(all))
	for i, d := range all {
		if srv := known.Find(i, d.Destination.Addr); srv != nil {
			keep(srv, d)
			next[i] = srv
		} else {
			next[i] = create(d)
		}
	}
	stays := next.Index()
	for i, srv := range l {
		if stays.Find(i, srv.Addr()) == nil {
			removed = append(removed, srv)
		}
	}
	return next, removed
}

// AreFalling reports whether servers are up, and each of them has a check that is on its way down.
func (l List) AreFalling() (falling bool) {
	for _, srv := range l {
		if srv.State() == health.StateUp {
			falling = srv.IsFalling()
			if !falling {
				break
			}
		}
	}
	return falling
}

// HasChecked reports whether the director's own checks of a server give it a state.
func (l List) HasChecked(state health.State) bool {
	return slices.ContainsFunc(l, func(srv *Server) bool {
		if srv.FailsOnlyInRegistry() {
			return len(srv.checks) > 0 && state == health.StateUp
		}
		return len(srv.checks) > 0 && srv.Health() == state
	})
}

// SlowFailure describes the first server that stays up for long although a check has failed; empty if none does.
func (l List) SlowFailure() string {
	for _, srv := range l {
		for _, m := range srv.checks {
			if srv.State() == health.StateUp && m.IsFallingSlowly() {
				c := m.View()
				return fmt.Sprintf("%s failed check %q (%s), but stays up until %d runs have failed; set fastinter to recheck it sooner",
					srv.Name(), c.ID, c.Last.Reason, c.Fall)
			}
		}
	}
	return ""
}
