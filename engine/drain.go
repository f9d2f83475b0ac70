package engine

import (
	"log/slog"
	"net/netip"
	"time"

	"luavs/engine/drain"
	"luavs/engine/health"
	"luavs/engine/internal/rotation"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/ipvs"
)

// drainDepartures starts the drains of members that leave the rotation.
func (l *loop) drainDepartures(s *service, all []rotation.Departure) {
	if len(all) == 0 {
		return
	}
	now := time.Now()
	var deselected []netip.AddrPort
	for _, d := range all {
		addr := d.Destination.Addr
		if d.MayDrain {
			l.startDrain(s, d.Destination, s.serverOrRemoved(addr), now)
		}
		if d.Deselected && s.drains.StateOf(addr) == drain.InRotation {
			deselected = append(deselected, addr)
		}
	}
	if len(deselected) > 0 {
		l.drainDeselected(s, deselected, now)
	}
}

// drainDeselected starts the drains of deselected members without a drain time, if they have connections.
func (l *loop) drainDeselected(s *service, addrs []netip.AddrPort, now time.Time) {
	counts := s.actual // seconds old, so it only stands in if the kernel cannot be read
	if table, err := l.table.Table(s.key()); err == nil && len(table) == 1 {
		counts = &table[0]
	}
	for _, addr := range addrs {
		if e := plan.DestinationAt(counts, addr); e != nil && e.Active+e.Inactive > 0 { // a handshake counts as inactive
			l.drainsOf(s).StartDeselected(e, now)
			l.watchDrains(now)
		}
	}
}

// drainMarked drains a marked server as its mark says now.
func (l *loop) drainMarked(s *service, srv *server.Server, now time.Time) {
	isOut := s.drains.StateOf(srv.Addr()) == drain.InRotation && !srv.Mark().Out.IsZero()
	if !isOut && !s.drains.FollowMark(srv.Addr(), srv.Mark()) {
		l.startDrain(s, srv.Configured(), srv, now)
	}
}

// pageDrain is how long the requests may take that a sorry page has when a server is up again.
const pageDrain = 10 * time.Second

// newRemoval returns what decides how a destination is removed; srv is nil if no server with its
// address belongs to the service.
func (s *service) newRemoval(addr netip.AddrPort, srv *server.Server) drain.Removal {
	r := drain.Removal{Spec: s.decl.Spec, InKernel: plan.DestinationAt(s.actual, addr) != nil, Drain: s.decl.Drain}
	if rotation.IsSorryPage(s.decl, addr) && !s.sysctls.KeepsClients(s.decl.Spec) {
		r.Drain = max(r.Drain, pageDrain)
	}
	if srv != nil {
		r.Mark, r.Drain = srv.Mark(), srv.Declared().Drain
		if s.drains.StateOf(addr) == drain.InRotation && !srv.FailsOnlyInRegistry() {
			r.Health = srv.Health()
		}
	}
	return r
}

// startDrain takes a destination out of rotation; srv is as for newRemoval.
func (l *loop) startDrain(s *service, d ipvs.Destination, srv *server.Server, now time.Time) {
	dr := l.drainsOf(s).Start(d, s.newRemoval(d.Addr, srv), now)
	if dr == nil {
		return
	}
	if e := plan.DestinationAt(s.actual, d.Addr); e != nil {
		dr.Active, dr.Inactive = e.Active, e.Inactive
	}
	l.watchDrains(now)
	if dr.State() == drain.Draining && !dr.IsMarked() { // recordTransition logs marked servers
		l.log.Debug("server draining", "service", s.decl.Name, "server", nameOf(srv, d.Addr), "reason", dr.Why, "deadline", timeText(dr.Until))
	}
}

// drainsOf returns the destinations of a service that are being removed.
func (l *loop) drainsOf(s *service) *drain.List {
	if s.drains == nil {
		s.drains = drain.NewList(&l.queue, func() { l.changes.add(s, rotationChanged) })
	}
	return s.drains
}

// ensureDeadline gives a drain without a deadline one, because no operator can end it any more.
func (l *loop) ensureDeadline(s *service, addr netip.AddrPort, srv *server.Server, now time.Time) {
	s.drains.EnsureDeadline(addr, s.newRemoval(addr, srv), now)
}

// unmarkDrains turns drains by a mark into ordinary ones, if the mark was removed and the decision
// after that does not select the server. A server that is resuming, or that fails only in its registry, stays as it is.
func (l *loop) unmarkDrains(s *service, now time.Time) {
	for _, addr := range s.drains.Marked() {
		srv := s.server(addr)
		if srv == nil || srv.IsMarked() || srv.IsResuming() {
			continue
		}
		if srv.Health() != health.StateUnknown && !srv.FailsOnlyInRegistry() {
			s.drains.Unmark(addr, s.newRemoval(addr, srv), srv.Health() == health.StateDown, now)
		}
	}
}

// cannotServe reports whether the director's own checks have found the server with an address down.
func (s *service) cannotServe(addr netip.AddrPort) bool {
	srv := s.server(addr)
	return srv != nil && srv.Health() == health.StateDown && !srv.FailsOnlyInRegistry()
}

// hasFailedInBoth reports whether a server that nobody drains has failed in its registry and in its own checks. If
// those had been first, it would have lost its connections at once.
func (s *service) hasFailedInBoth(addr netip.AddrPort) bool {
	srv := s.server(addr)
	return srv != nil && srv.FailsInRegistry() && !srv.IsMarked() && s.cannotServe(addr)
}

// resumeDrain continues a drain that began before the process started.
func (l *loop) resumeDrain(s *service, d model.Drain, now time.Time) {
	l.drainsOf(s).Resume(d, s.markOf(d.Destination.Addr))
	l.watchDrains(now)
	l.log.Debug("drain resumed", "service", s.decl.Name, "server", d.Destination.Addr, "reason", d.Why, "deadline", timeText(d.Until))
}

// levelOf returns the log level for the end of a drain. An operator waits for it after luavs drain;
// other drains are logged as a change of the kernel already.
func levelOf(dr *drain.Drain) slog.Level {
	if dr.IsMarked() && dr.HasWaited() {
		return slog.LevelInfo
	}
	return slog.LevelDebug
}

// finishDrains reports the drained destinations that the kernel has deleted.
func (l *loop) finishDrains(s *service) {
	for _, dr := range s.drains.Finish(s.actual) {
		addr := dr.Destination.Addr
		srv := s.server(addr)
		l.log.Log(l.ctx, levelOf(dr), "server drained", "service", s.decl.Name, "server", nameOf(srv, addr), "reason", dr.Reason(), "active", dr.Active)
		if srv != nil && srv.Mark().Kind != "" {
			l.recordDrained(s, srv)
		}
		e := event{kind: model.EventDrained, service: s, server: srv, reason: dr.Reason()}
		if srv == nil {
			e.view = &model.ServerView{Service: s.key(), Name: addr.String(), Destination: dr.Destination}
		}
		l.events.record(e)
	}
}

// nameOf returns the name of a server for the log; srv is nil if only the address is known.
func nameOf(srv *server.Server, addr netip.AddrPort) string {
	if srv == nil {
		return addr.String()
	}
	return srv.Name()
}

// deadlineText says for the log when the remaining connections of a marked server are cut off.
func (s *service) deadlineText(srv *server.Server) string {
	deadline, atOnce := s.newRemoval(srv.Addr(), srv).Deadline(time.Now())
	if atOnce != "" {
		return "now"
	}
	return timeText(deadline)
}

// timeText formats a deadline for the log.
func timeText(t time.Time) string {
	if t.IsZero() {
		return "none"
	}
	return t.Format(time.RFC3339)
}

// watchDrains reads the connections of draining destinations regularly, until there are none.
func (l *loop) watchDrains(now time.Time) {
	if l.drainsDue.Index().Taken() {
		return
	}
	l.drainsDue.Run = func(now time.Time) {
		l.reader.draining = true
		l.queue.Schedule(&l.drainsDue, now.Add(drainEvery))
	}
	l.queue.Schedule(&l.drainsDue, now.Add(drainEvery))
}

// drainEvery is how often the connections of draining destinations are read.
const drainEvery = time.Second

// startServerRemoval removes a server that does not belong to its service any more, and its mark. If
// it is in rotation, it stays there until a decision without it applies, unless it is known to be down.
func (l *loop) startServerRemoval(s *service, srv *server.Server, now time.Time) {
	addr := srv.Addr()
	s.beginAbsence(srv, now)
	delete(s.marks, addr)
	inRotation := plan.Has(s.members, addr)
	if inRotation && (!s.isSettled() || !srv.IsMarked() && srv.Health() != health.StateDown) {
		if s.removedEarly == nil {
			s.removedEarly = map[netip.AddrPort]*server.Server{}
		}
		s.removedEarly[addr] = srv
		return
	}
	l.drainServer(s, srv, now)
	if inRotation {
		s.members = plan.Exclude(s.members, func(a netip.AddrPort) bool { return a == addr })
	}
}

// drainServer takes a server out of rotation. If it drains already, that goes on, with a deadline
// from now on.
func (l *loop) drainServer(s *service, srv *server.Server, now time.Time) {
	addr := srv.Addr()
	srv.SetMark(model.Mark{})
	if s.drains.StateOf(addr) != drain.InRotation {
		l.ensureDeadline(s, addr, srv, now)
		return
	}
	for _, d := range s.members {
		if d.Addr == addr {
			l.startDrain(s, d, srv, now)
		}
	}
}
