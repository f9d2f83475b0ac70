package engine

import (
	"cmp"
	"fmt"
	"net/netip"
	"time"

	"luavs/engine/internal/marks"
	"luavs/engine/model"
	"luavs/engine/server"
	"luavs/ipvs"
)

// A mark is a drain or a maintenance of one server, set by an owner such as an operator or the policy. A mark is
// dropped when its server is removed from the service, or the service from the kernel. For the one exception, see
// marks_absent.go.

// A serverKey identifies a server. Unlike a pointer to the server, it stays valid across reloads.
type serverKey struct {
	service ipvs.ServiceKey
	addr    netip.AddrPort
}

// serviceWithServer returns the service that has a server, or an error if there is no such service or server.
func (l *loop) serviceWithServer(key serverKey) (*service, error) {
	s := l.services.declared[key.service]
	switch {
	case s == nil:
		return nil, model.ErrNotInForce
	case s.server(key.addr) == nil:
		return nil, fmt.Errorf("%v is not a server of this virtual server", key.addr)
	}
	return s, nil
}

// storeMarks stores the marks of a server, without acting on them.
func (s *service) storeMarks(addr netip.AddrPort, all marks.Set) {
	if len(all) == 0 {
		delete(s.marks, addr)
		return
	}
	if s.marks == nil {
		s.marks = map[netip.AddrPort]marks.Set{}
	}
	s.marks[addr] = all
}

// markOf returns the mark that is in effect on a server.
func (s *service) markOf(addr netip.AddrPort) model.Mark { return s.marks[addr].InEffect() }

// recordDrained records in the marks of a server that it has left the kernel's table.
func (l *loop) recordDrained(s *service, srv *server.Server) {
	all := s.marks[srv.Addr()].Drained(time.Now())
	srv.SetMark(all.InEffect())
	srv.SetOtherMarks(all.Others())
	s.storeMarks(srv.Addr(), all)
	// The change has to be saved, or a restart would report the end of the drain again.
	l.changes.add(s, progressChanged)
}

// maxOwners limits the marks on a server, because a policy can make up names of owners.
const maxOwners = 32

// checkOwners returns an error if a new named owner would exceed maxOwners on a server.
func (s *service) checkOwners(addr netip.AddrPort, owner model.Owner) error {
	all := s.marks[addr]
	isNamed := owner != owner.Kind()
	if isNamed && all.Of(owner).Kind == "" && len(all) >= maxOwners {
		return fmt.Errorf("%v already has %d owners; resume some of them first", addr, len(all))
	}
	return nil
}

// mark replaces the mark that m.Owner has on a server, or ends it if m has no kind. If m has no deadline, it inherits
// the deadline of an existing mark of the same kind.
func (l *loop) mark(key serverKey, m model.Mark) error {
	s, err := l.serviceWithServer(key)
	if err != nil {
		return err
	}
	if m.Kind != "" {
		if err := s.checkOwners(key.addr, m.Owner); err != nil {
			return err
		}
	}

	all := s.marks[key.addr]
	own := all.Of(m.Owner)
	m.Since = time.Now()
	// Repeating a command does not restart the mark.
	if own.Kind == m.Kind {
		m.Since = own.Since
	}
	if old := cmp.Or(own, all.InEffect()); old.Kind == m.Kind {
		m.Until = cmp.Or(m.Until, old.Until)
	}
	l.watchExpiry(marks.Set{m})

	srv := s.server(key.addr)
	counted := s.cache.supply
	l.markServer(s, srv, all.With(m))
	// Every change discards the cached supply. This one only takes out one server, so the cache can be corrected instead.
	if counted != nil && srv.IsMarked() {
		counted.subtract(key.addr)
		s.cache.supply = counted
	}
	return nil
}

// resumedMarks returns the marks that remain on a server after a resume. The rule says which marks the resume ends. A
// resume never ends the state that a server was added with; only adding the server again does.
func (s *service) resumedMarks(addr netip.AddrPort, rule func(marks.Set) marks.Set) marks.Set {
	before := s.marks[addr]
	after := rule(before)
	added, _ := s.listed.Added(addr)
	endsAddedState := added.Mark != "" && after.Of(model.OwnerSource) != before.Of(model.OwnerSource)
	if endsAddedState {
		return before
	}
	return after
}

// setMarks replaces the marks of an address, which need not belong to a server yet.
func (l *loop) setMarks(s *service, addr netip.AddrPort, all marks.Set) {
	l.watchExpiry(all)
	srv := s.server(addr)
	if srv == nil {
		s.storeMarks(addr, all)
		return
	}
	l.markServer(s, srv, all)
}

// applyMarks takes the marked servers of a service out of rotation, without waiting for the policy function. It goes
// through the whole pool, so it is a step of the cycle, which runs once however many marks have changed.
func (l *loop) applyMarks(s *service) {
	if s.pending.has(stepMarks) && s.isManaged() {
		l.setMembers(s, s.members)
	}
	s.pending.clear(stepMarks)
}

// markServer replaces the marks of a server and updates its state. The rotation follows in applyMarks.
func (l *loop) markServer(s *service, srv *server.Server, all marks.Set) {
	s.storeMarks(srv.Addr(), all)
	before := srv.Mark()
	if s.isManaged() {
		l.updateServer(srv, s, time.Now())
	}

	// A resumed server may have to pass a check before it gets clients, and should not wait for the next interval.
	wasResumed := before.Kind != "" && !srv.IsMarked()
	if srv.IsResuming() || (wasResumed && srv.IsUnconfirmed()) {
		for _, m := range srv.Checks() {
			m.RunNow()
		}
	}

	l.changes.add(s, marksChanged)
	if srv.Mark().Kind != before.Kind {
		l.changes.add(s, inputChanged)
		return
	}
	if !srv.Mark().SameEffect(before) {
		l.log.Info("drain deadline changed", "service", s.decl.Name, "server", srv.Name(),
			"deadline", s.deadlineText(srv))
	}
}
