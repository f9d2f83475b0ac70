package server

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A [List] answers questions about all servers of a service, such as which are up. It identifies them by their
// addresses.

// List holds the servers of a service: the declared ones in their order, followed by the added and listed ones.
type List []*Server

// Find returns the server at addr, or nil. To look up many servers, use [List.Index].
func (l List) Find(addr netip.AddrPort) *Server {
	for _, srv := range l {
		if srv.Addr() == addr {
			return srv
		}
	}
	return nil
}

// Up returns the destinations of the servers that are up, sorted by address. They are what a service without a policy
// function puts in rotation.
func (l List) Up() []ipvs.Destination {
	up := l.destinations(func(srv *Server) bool { return srv.state == model.StateUp })
	return plan.SortMembers(up)
}

// Early returns the destinations that may enter rotation before the policy has made its first decision. Those are the
// servers that are up, except the ones that it will probably not select: backups, and those that it had left out
// before the restart.
func (l List) Early() []ipvs.Destination {
	return l.destinations(func(srv *Server) bool {
		return srv.state == model.StateUp && !srv.passedOver && !srv.IsBackup()
	})
}

// destinations returns the destinations of the servers for which include is true. The result can live for a long
// time, so the servers are counted first to allocate no more than is needed.
func (l List) destinations(include func(*Server) bool) []ipvs.Destination {
	count := 0
	for _, srv := range l {
		if include(srv) {
			count++
		}
	}

	destinations := make([]ipvs.Destination, 0, count)
	for _, srv := range l {
		if include(srv) {
			destinations = append(destinations, srv.Destination())
		}
	}
	return destinations
}

// HasBackups reports whether any server is a backup; see [Server.IsBackup].
func (l List) HasBackups() bool { return slices.ContainsFunc(l, (*Server).IsBackup) }

// KeepsOneUp reports whether the new declarations include at least one server of the list that is up.
func (l List) KeepsOneUp(decls []Declaration) bool {
	current := l.Index()
	for i, d := range decls {
		srv := current.Find(i, d.Destination.Addr)
		if srv != nil && srv.State() == model.StateUp {
			return true
		}
	}
	return false
}

// Index finds the servers of a list by address. Most reloads leave every server at its position, so it builds a map
// only once a server is not where the caller expects it.
type Index struct {
	list   List
	byAddr map[netip.AddrPort]*Server
}

// Index returns an index of the list, which is valid until the list changes.
func (l List) Index() Index { return Index{list: l} }

// Find returns the server at addr, or nil. The argument expected is the position in the list that it tries first.
func (x *Index) Find(expected int, addr netip.AddrPort) *Server {
	if expected < len(x.list) && x.list[expected].Addr() == addr {
		return x.list[expected]
	}
	if x.byAddr == nil {
		x.byAddr = make(map[netip.AddrPort]*Server, len(x.list))
		for _, srv := range x.list {
			x.byAddr[srv.Addr()] = srv
		}
	}
	return x.byAddr[addr]
}

// Match returns the list that decls describe, and the servers of l that are not in it. Servers are matched by address:
// it calls keep for each one that is declared again, and create for each new one.
func (l List) Match(
	decls []Declaration, keep func(*Server, Declaration), create func(Declaration) *Server,
) (next, removed List) {
	current := l.Index()
	next = make(List, len(decls))
	for i, d := range decls {
		srv := current.Find(i, d.Destination.Addr)
		if srv == nil {
			srv = create(d)
		} else {
			keep(srv, d)
		}
		next[i] = srv
	}

	remaining := next.Index()
	for i, srv := range l {
		if remaining.Find(i, srv.Addr()) == nil {
			removed = append(removed, srv)
		}
	}
	return next, removed
}

// AreFalling reports whether the service is about to lose its last servers: at least one is up, and every one that is
// up has a check that has begun to fail. A server that is up only by force does not count.
func (l List) AreFalling() bool {
	anyUp := false
	for _, srv := range l {
		if srv.State() != model.StateUp || srv.IsUpByForce() {
			continue
		}
		if !srv.IsFalling() {
			return false
		}
		anyUp = true
	}
	return anyUp
}

// SlowFailure describes the first server that has failed a check, but will stay up for a long time because the check
// is not repeated soon. It returns "" if there is none.
func (l List) SlowFailure() string {
	const format = "%s failed check %q (%s), but stays up until %d runs have failed; set fastinter to recheck it sooner"
	for _, srv := range l {
		if srv.State() != model.StateUp {
			continue
		}
		for _, m := range srv.checks {
			if m.IsFallingSlowly() {
				check := m.View()
				return fmt.Sprintf(format, srv.Name(), check.ID, check.Last.Reason, check.Fall)
			}
		}
	}
	return ""
}

// maxSummaryBytes limits the part of a summary that names servers, leaving room to count those that do not fit.
const maxSummaryBytes = textfmt.MaxReason - len(" and 1000000 more")

// Summary says in one line how many servers are up, and why the others are not, as in
// "1 of 3 up; not up: web1 status 503, web2 draining". Servers that do not fit the line are counted.
func (l List) Summary() string {
	var others List
	for _, srv := range l {
		if srv.State() != model.StateUp {
			others = append(others, srv)
		}
	}
	up := len(l) - len(others)
	summary := fmt.Sprintf("%d of %d up", up, len(l))

	separator := ": "
	if up > 0 {
		separator = "; not up: "
	}
	for i, srv := range others {
		longer := summary + separator + srv.Name() + " " + srv.shortReason()
		// The first server is always named. If it fills the line, OneLine may cut off the count of the others, which
		// still follows from "N of M up".
		if i > 0 && len(longer) > maxSummaryBytes {
			summary += " " + textfmt.AndMore(len(others)-i)
			break
		}
		summary = longer
		separator = ", "
	}
	return textfmt.OneLine(summary)
}

// shortReason says in a few words why the server is not up. For a server that is down, that is its reason up to the
// first comma or parenthesis: "status 503, want 200" becomes "status 503". Cutting at punctuation is a guess, since
// a reason can be any text from a user's script, so the result is for display only.
func (srv *Server) shortReason() string {
	state := srv.State()
	if state != model.StateDown {
		return state.String()
	}

	reason := srv.reason
	if end := strings.IndexAny(reason, ",("); end > 0 {
		reason = strings.TrimSpace(reason[:end])
	}
	return cmp.Or(reason, state.String())
}
