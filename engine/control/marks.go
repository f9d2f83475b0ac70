package control

import (
	"fmt"
	"net/netip"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/ipvs"
)

// A mark is a drain or a maintenance of one server, set by an owner such as an operator or the policy. The marks of a
// server follow from its commands (command_follow.go), its source and the active windows (marks_derived.go).

// A serverKey identifies a server. Unlike a pointer to the server, it stays valid across reloads.
type serverKey struct {
	service ipvs.ServiceKey
	addr    netip.AddrPort
}

// checkHasServer returns an error unless the service has a server with an address.
func (s *service) checkHasServer(addr netip.AddrPort) error {
	if s.server(addr) == nil {
		return fmt.Errorf("%v is not a server of this virtual server", addr)
	}
	return nil
}

// allMarks returns the marks of a server, or those that wait for it if it is absent.
func (s *service) allMarks(addr netip.AddrPort) model.MarkSet {
	return s.commands.Marks(addr, s.marks[addr])
}

// storeMarks stores the marks of a server, without acting on them.
func (s *service) storeMarks(addr netip.AddrPort, all model.MarkSet) {
	if len(all) == 0 {
		delete(s.marks, addr)
		return
	}
	if s.marks == nil {
		s.marks = map[netip.AddrPort]model.MarkSet{}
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

// resumedMarks returns the marks that remain on a server after a resume. The rule says which marks the resume ends. A
// resume never ends the state that a server was added with; only adding the server again does.
func (s *service) resumedMarks(addr netip.AddrPort, rule func(model.MarkSet) model.MarkSet) model.MarkSet {
	before := s.allMarks(addr)
	after := rule(before)
	added, _ := s.listed.Added(addr)
	endsAddedState := added.Mark != "" && after.Of(model.OwnerSource) != before.Of(model.OwnerSource)
	if endsAddedState {
		return before
	}
	return after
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
func (l *loop) markServer(s *service, srv *server.Server, all model.MarkSet) {
	s.storeMarks(srv.Addr(), all)
	before := srv.Mark()
	if s.isManaged() {
		l.updateServer(srv, s, time.Now())
	}

	// A resumed server may have to pass a check before it gets clients, and should not wait for the next interval.
	wasResumed := before.Kind != "" && !srv.IsMarked()
	needsConfirmation := wasResumed && srv.IsUnconfirmed()
	if srv.IsResuming() || needsConfirmation {
		for _, m := range srv.Checks() {
			m.RunNow()
		}
	}
	if wasResumed && s.needsReopeningWait() {
		l.beginWait(s, &s.waits.firstResults, reopeningWait)
	}
	if wasResumed && before.Grace > 0 {
		awaitReplicas(s, l.services.declared, time.Now().Add(before.Grace))
	}

	l.changes.add(s, marksChanged)
	if srv.Mark().Kind != before.Kind {
		l.changes.add(s, inputChanged)
		return
	}
	if !srv.Mark().SameEffect(before) && !isPrecaution(all) {
		l.log.Info("drain deadline changed", "service", s.decl.Name, "server", srv.Name(),
			"deadline", s.deadlineText(srv))
	}
}
