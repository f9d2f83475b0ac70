package control

import (
	"cmp"
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/jobs/joblog"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/engine/pool/roster"
	"luavs/engine/rotation"
	"luavs/engine/rotation/drain"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/ipvs/sorrypage"
)

// A destination that leaves the rotation drains: it stays in the kernel with weight 0 until its connections have
// finished or a deadline has passed. Package drain tracks that. This file changes the members, starts
// the drains that follow from that, and reports their end.
//
// The function that starts a drain depends on why the destination leaves:
//
//   - A decision has left it out: drainDepartures, which calls startGraces if no ordinary drain applies.
//   - It has an admin state, which is a drain or maintenance that someone has requested: drainTakenOut.
//   - Its server no longer belongs to the service: removeServers, which calls drainRemoved unless the server has
//     to stay until the next decision.
//
// All but startGraces end in startDrain. In this file, "registry" means the system that a source of service
// discovery reads, such as Consul. A registry can report a server as failing, independently of the director's checks.

// setMembers puts members in rotation, except those that are taken out, and drains all other destinations. A draining
// destination that is a member again gets its weight back.
func (s *service) setMembers(members []ipvs.Destination) {
	r := rotation.Apply(rotation.Admit, s.facts(), rotation.Rotation{Members: members})
	s.drainDepartures(r.Departures)
	s.shortenSorryDrains(r)
	s.updateGraces(time.Now())
	s.drains.Cancel(func(addr netip.AddrPort) bool { return plan.Has(r.Members, addr) })
	// An equal list is not stored, so that old and new views keep sharing one slice.
	if !slices.Equal(r.Members, s.members) {
		s.members = r.Members
	}
	for _, srv := range s.roster.All() {
		if srv.IsTakenOut() {
			s.drainTakenOut(srv, time.Now())
		}
	}
}

// drainDepartures starts the drains of the destinations that leave the rotation.
func (s *service) drainDepartures(all []rotation.Departure) {
	if len(all) == 0 {
		return
	}
	now := time.Now()
	var withGrace []rotation.Departure
	for _, d := range all {
		addr := d.Destination.Addr
		if d.MayDrain {
			s.startDrain(d.Destination, s.roster.Find(addr), now)
		}
		if d.GraceCause != drain.NoCause && !s.hasDrain(addr) {
			withGrace = append(withGrace, d)
		}
	}
	if len(withGrace) > 0 {
		s.startGraces(withGrace, now)
	}
	s.noteJointFailures(all)
}

// noteJointFailures marks the drains of the servers that have begun to fail, if they leave together with one that has
// failed. They still count as healthy only because their checks are a little behind, as when a quorum is lost.
func (s *service) noteJointFailures(all []rotation.Departure) {
	hasFailed := func(d rotation.Departure) bool {
		srv := s.roster.Find(d.Destination.Addr)
		return srv != nil && srv.Failed()
	}
	if !slices.ContainsFunc(all, hasFailed) {
		return
	}
	for _, d := range all {
		srv := s.roster.Find(d.Destination.Addr)
		if srv != nil && srv.IsFalling() && s.hasOrdinaryDrain(srv.Addr()) {
			s.drains.SetFailing(srv.Addr(), true)
		}
	}
}

// followJointFailures leaves such a server only the time of a failed one once it is down. If it recovers first, or
// somebody takes it out, its drain keeps its time.
func (s *service) followJointFailures(now time.Time) {
	for _, addr := range s.drains.Failing() {
		srv := s.roster.Find(addr)
		switch {
		case srv == nil, srv.IsTakenOut(), !srv.Failed() && !srv.IsFalling():
			s.drains.SetFailing(addr, false)
		case srv.Failed():
			s.drains.SetGrace(addr, s.facts().Grace(addr), now)
			s.drains.EndBy(addr, now.Add(s.facts().TimeToFinish(srv)))
		}
	}
}

// shortenSorryDrains limits the drains of the sorry servers that real servers replace. Clients with keep-alive would
// otherwise see the outage continue for the whole drain time.
func (s *service) shortenSorryDrains(r rotation.Rotation) {
	if !s.entry.Sysctls.ExpireFlows {
		// The kernel would drop their packets silently, so they would hang instead of reconnecting.
		return
	}
	for _, d := range r.Departures {
		addr := d.Destination.Addr
		if s.hasDrain(addr) && s.sorryServers.IsReplaced(s.facts(), addr, r.Members) {
			s.drains.SetGrace(addr, drain.ShortGrace, time.Now())
		}
	}
}

// hasDrain reports whether the destination with an address has left the rotation, and its removal is not complete.
func (s *service) hasDrain(addr netip.AddrPort) bool {
	return s.drains.StateOf(addr) != drain.InRotation
}

// hasOrdinaryDrain is like hasDrain, but false for a grace.
func (s *service) hasOrdinaryDrain(addr netip.AddrPort) bool {
	return s.hasDrain(addr) && !s.drains.IsGrace(addr)
}

// startGraces lets destinations finish their connections, although no drain time applies to them. Their deadline follows
// from [rotation.Service.Grace], which updateGraces applies. Those without connections are removed immediately.
func (s *service) startGraces(all []rotation.Departure, now time.Time) {
	// The counters of the last reading are seconds old, so they are only used if the kernel cannot be read or no longer
	// has the service. Neither is logged here, because the periodic reading reports both.
	entry := s.entry.Actual
	table, err := s.env.readTable(s.key())
	if err == nil && len(table) == 1 {
		entry = &table[0]
	}
	for _, departure := range all {
		d := plan.DestinationAt(entry, departure.Destination.Addr)
		// The kernel counts a connection as inactive during its handshake.
		if d != nil && d.Active+d.Inactive > 0 {
			s.ensureDrains().StartGrace(d, departure.GraceCause, now)
			s.env.pollDrains(now)
		}
	}
}

// updateGraces brings the end of each grace forward as far as the present condition of its destination requires.
func (s *service) updateGraces(now time.Time) {
	s.followJointFailures(now)
	for _, addr := range s.drains.Graces() {
		s.drains.SetGrace(addr, s.facts().Grace(addr), now)
		srv := s.roster.Find(addr)
		if s.leavesWhileDown(srv) {
			s.drains.EndBy(addr, now.Add(s.facts().TimeToFinish(srv)))
		}
	}
}

// leavesWhileDown reports whether a server, which may be nil, has only its time to finish when it drains. A drain that
// began while the server was healthy keeps its own deadline, because a graceful shutdown may fail the checks.
func (s *service) leavesWhileDown(srv *server.Server) bool {
	if srv == nil || srv.Health() != model.StateDown || srv.CanFinish() || s.hasOrdinaryDrain(srv.Addr()) {
		return false
	}
	mayShutDown := s.drains.IsGrace(srv.Addr()) && s.facts().FinishesRequests(srv)
	return mayShutDown || srv.Responds()
}

// drainTakenOut starts or updates the drain of a server that is drained or in maintenance.
func (s *service) drainTakenOut(srv *server.Server, now time.Time) {
	drainedAt := srv.AdminState().Out
	hasFinished := !s.hasDrain(srv.Addr()) && !drainedAt.IsZero()
	if hasFinished {
		return
	}
	// A running drain takes over the admin state if that does not change its effect. Otherwise it has to start again.
	updated := s.drains.FollowAdminState(srv.Addr(), srv.AdminState())
	if updated {
		s.cutOffIfDue(srv, now)
		return
	}
	d := srv.Configured()
	// After a restart, only the kernel knows how a removed server is reached.
	if inKernel := plan.DestinationAt(s.entry.Actual, d.Addr); inKernel != nil && srv.Removed() {
		d = inKernel.Destination
	}
	s.startDrain(d, srv, now)
}

// cutOffIfDue ends the drain of a server in maintenance that has lost its time to finish, as when a window begins.
func (s *service) cutOffIfDue(srv *server.Server, now time.Time) {
	if srv.AdminState().Kind != model.AdminMaintenance {
		return
	}
	_, immediateReason := s.newRemoval(srv.Addr(), srv).Deadline(now)
	if immediateReason != "" {
		s.drains.CutOff(srv.Addr(), immediateReason)
	}
}

// isInListedMaintenance reports whether only its source has a server in maintenance. Whoever sets that cannot know when
// the director follows, whereas a command or a window may rely on the connections being gone.
func isInListedMaintenance(srv *server.Server) bool {
	isOtherMaintenance := func(m model.AdminState) bool { return m.Kind == model.AdminMaintenance && m.Owner != model.OwnerSource }
	inEffect := srv.AdminState()
	isListed := inEffect.Kind == model.AdminMaintenance && inEffect.Owner == model.OwnerSource && srv.Origin() != model.OriginAdded
	return isListed && !slices.ContainsFunc(srv.OtherAdminStates(), isOtherMaintenance)
}

// sorryPageDrain is how long the sorry page may finish its requests once a server is up again.
const sorryPageDrain = 10 * time.Second

// newRemoval returns the facts that determine how long a destination may drain. The server is nil if the address does
// not belong to one.
func (s *service) newRemoval(addr netip.AddrPort, srv *server.Server) drain.Removal {
	r := drain.Removal{Spec: s.decl.Spec, InKernel: s.entry.MayHave(addr), Drain: s.decl.Drain}
	// The sorry page is not a server, so srv is nil for it and this minimum stays. It gets no minimum if the kernel
	// keeps clients tied to a destination with weight 0, because they would not reach the recovered servers meanwhile.
	if s.decl.IsSorryPage(addr) && !s.entry.Sysctls.KeepsClients(s.decl.Spec) {
		r.Drain = max(r.Drain, sorryPageDrain)
	}
	if srv == nil {
		return r
	}
	r.AdminState = srv.AdminState()
	// A removed server without a drain time follows its virtual server, so that one edit can set drain and remove it.
	hasOwnDrain := srv.Declared().Drain > 0 || srv.Declared().NoDrain
	if hasOwnDrain || s.removing || s.server(addr) != nil {
		r.Drain = srv.Declared().Drain
	}
	if isInListedMaintenance(srv) && s.facts().FinishesRequests(srv) {
		r.Drain = cmp.Or(r.Drain, drain.GraceTime)
	}
	// A server that is down is removed without a drain. Its health is left unknown in two cases, so that its
	// connections may finish: an ordinary drain that is already running is not ended here, and a server that is full or
	// passes its own checks can probably still serve, whatever its registry says.
	if !s.hasOrdinaryDrain(addr) && !srv.CanFinish() {
		r.Health = srv.Health()
	}
	return r
}

// drainTerms returns the facts from which a drain gets its deadline, and the time by which it ends in any case, or zero.
// The server is nil if the address does not belong to one.
func (s *service) drainTerms(addr netip.AddrPort, srv *server.Server, now time.Time) (removal drain.Removal, endBy time.Time) {
	removal = s.newRemoval(addr, srv)
	// A server that is down but still responds may finish. If it is merely deselected, startGraces sees to that.
	isDeselected := srv != nil && !srv.IsTakenOut() && !srv.Removed()
	if s.leavesWhileDown(srv) && !isDeselected {
		removal.Health = model.StateUnknown
		// A command does not prolong the grace of a server that is down, because its repair waits for the drain.
		endBy = cmp.Or(s.drains.Deadline(addr), now.Add(s.facts().TimeToFinish(srv)))
	}
	return removal, endBy
}

// startDrain starts the drain of a destination, unless there is nothing to wait for. The server is nil if the address
// does not belong to one.
func (s *service) startDrain(d ipvs.Destination, srv *server.Server, now time.Time) {
	removal, endBy := s.drainTerms(d.Addr, srv, now)
	started := s.ensureDrains().Start(d, removal, now)
	if started == nil {
		return
	}
	if !endBy.IsZero() {
		s.drains.EndBy(d.Addr, endBy)
	}
	if inKernel := plan.DestinationAt(s.entry.Actual, d.Addr); inKernel != nil {
		started.Count(inKernel, s.isSticky())
	}
	s.env.pollDrains(now)

	// The drain of a server with an admin state is logged by recordTransition.
	if started.State() == drain.Draining && !started.IsTakenOut() {
		s.env.log.Debug("server draining", "service", s.decl.Name, "server", server.NameOrAddr(srv, d.Addr),
			"reason", started.Why, "deadline", timeText(started.Until))
	}
}

// ensureDrains returns the drains of a service, and creates the list on first use.
func (s *service) ensureDrains() *drain.List {
	if s.drains == nil {
		s.drains = drain.NewList(&s.env.queue, func() { s.env.changes.add(s, rotationChanged) })
	}
	return s.drains
}

// ensureDeadline gives a deadline to a drain that has none. It is for servers that an operator can no longer resume.
func (s *service) ensureDeadline(addr netip.AddrPort, srv *server.Server, now time.Time) {
	removal := s.newRemoval(addr, srv)
	// The servers of a deleted virtual server are still listed, and have only their drain time.
	isRemoved := s.server(addr) == nil
	if isRemoved && s.facts().FinishesRequests(srv) {
		removal.Drain = cmp.Or(removal.Drain, drain.GraceTime)
	}
	s.drains.EnsureDeadline(addr, removal, now)
}

// unmarkDrains handles servers whose admin state has ended, but which are still draining: their drains continue as
// ordinary ones, with a deadline. Call it only after an up-to-date decision has been applied. That has cancelled the
// drains of the servers that it selects, so the remaining drains belong to servers that the policy does not want.
func (s *service) unmarkDrains(now time.Time) {
	for _, addr := range s.drains.TakenOut() {
		srv := s.server(addr)
		if srv == nil || srv.IsTakenOut() {
			continue
		}
		// The decision is not final for a server that has yet to pass its checks after the resume, has no result
		// at all, or only waits for its registry to report it as healthy.
		mayReturn := srv.IsResuming() || srv.Health() == model.StateUnknown || srv.CanFinish()
		if mayReturn {
			continue
		}
		isDown := srv.Health() == model.StateDown
		s.drains.Unmark(addr, s.newRemoval(addr, srv), isDown, now)
	}
}

// failsOwnChecks reports whether the director's own checks have found the server with an address down, and it may
// not finish its connections.
func (s *service) failsOwnChecks(addr netip.AddrPort) bool {
	srv := s.roster.Find(addr)
	return srv != nil && srv.Health() == model.StateDown && !srv.CanFinish() && !s.leavesWhileDown(srv)
}

// mustLoseClients reports whether the drain of a server that still gets clients must end because of its checks. A
// removed server with weight 0 is expected to fail them as it shuts down, so it stays unless it is dead.
func (s *service) mustLoseClients(addr netip.AddrPort) bool {
	if !s.failsOwnChecks(addr) {
		return false
	}
	srv := s.roster.Find(addr)
	// The roster's phase cannot tell, because it is not Sticky yet at the first reading after a restart.
	mayShutDown := srv.Removed() && !srv.IsTakenOut() && !plan.HasWeight(s.entry.Actual, addr)
	return !mayShutDown || srv.IsDead()
}

// failsRegistryAndOwnChecks reports whether an unmarked server has failed both in its registry and in the director's
// own checks. The drain of such a server should be cut short: the drain time does not apply to a server that fails its
// own checks, and it should make no difference that the registry noticed first.
func (s *service) failsRegistryAndOwnChecks(addr netip.AddrPort) bool {
	srv := s.server(addr)
	return srv != nil && srv.FailsInRegistry() && !srv.IsTakenOut() && s.failsOwnChecks(addr)
}

// cutOffUnusable ends the drains of servers whose remaining connections are of no use, whoever began those drains. That
// applies to a server that has lost its role, such as a former primary, and to one whose own checks have confirmed a
// failure that service discovery found first.
func (s *service) cutOffUnusable(selected []ipvs.Destination) {
	for _, d := range s.drains.Draining() {
		addr := d.Destination.Addr
		srv := s.server(addr)
		if srv == nil || srv.Health() != model.StateDown {
			continue
		}
		switch {
		case s.facts().IsDemoted(addr, selected):
			s.drains.CutOff(addr, "it has lost its role")
		case s.failsRegistryAndOwnChecks(addr) && s.facts().FinishesRequests(srv):
			s.drains.EndBy(addr, time.Now().Add(s.facts().TimeToFinish(srv)))
		case s.failsRegistryAndOwnChecks(addr):
			s.drains.CutOff(addr, "it is down")
		}
	}
}

// resumeDrain continues a drain that began before the process started.
func (s *service) resumeDrain(d model.Drain, now time.Time) {
	s.ensureDrains().Resume(d, s.adminStateOf(d.Destination.Addr))
	s.env.pollDrains(now)
	s.env.log.Debug("drain resumed", "service", s.decl.Name, "server", d.Destination.Addr,
		"reason", d.Why, "deadline", timeText(d.Until))
}

// drainLogLevel returns the log level for the end of a drain. An operator who has run "luavs drain" waits for this
// line, unless the drain had nothing to wait for and ended at once. The end of any other drain is already logged as a
// change of the kernel's table.
func drainLogLevel(dr *drain.Drain) slog.Level {
	if dr.IsTakenOut() && dr.HasWaited() {
		return slog.LevelInfo
	}
	return slog.LevelDebug
}

// finishDrains reports the drained destinations that the kernel has deleted.
func (s *service) finishDrains(ctx context.Context, work *joblog.Supervisor) {
	s.drains.Hold(s.drainsAwaitingRepair(work))
	if s.hasDoubtfulDrain() {
		return
	}
	for _, dr := range s.drains.Finish(s.entry.Actual) {
		addr := dr.Destination.Addr
		srv := s.roster.Find(addr)
		s.env.log.Log(ctx, drainLogLevel(dr), "server drained", "service", s.decl.Name, "server", server.NameOrAddr(srv, addr),
			"reason", dr.Reason(), "active", dr.Active)
		if srv != nil && srv.IsTakenOut() {
			s.recordDrained(srv)
		}
		if dr.Cause().IsAnnounced() {
			s.raiseDrained(dr.Destination, dr.Reason())
		}
	}
}

// raiseDrained records the event for the end of a drain. The sorry page has none, because a handler would take the
// director's own address for that of a server.
func (s *service) raiseDrained(d ipvs.Destination, reason string) {
	e := event{kind: model.EventDrained, service: s, server: s.server(d.Addr), reason: reason}
	if e.server == nil {
		id, wasServer := s.env.departed.Find(s.key(), d.Addr)
		// The declaration cannot tell, because an edit may have deleted the page.
		isSorryPage := !wasServer && d.Addr == sorrypage.Destination(s.key()).Addr
		if isSorryPage {
			return
		}
		// The machines of a deleted virtual server may be in use on another port. A handler that destroys drained
		// machines by their name, tags or origin must not recognize them.
		if s.removing {
			id = roster.Identity{Service: s.key(), Addr: d.Addr}
		}
		e.view = departedView(id)
		e.view.Destination = d
	}
	s.env.events.record(e)
}

// hasDoubtfulDrain reports whether a destination that is being removed may be in the kernel, although the known entry
// lacks it. It may still get clients then. The next poll of the drains will tell.
func (s *service) hasDoubtfulDrain() bool {
	return s.entry.MayHaveAdded(s.hasDrain)
}

// deadlineText says for the log when the remaining connections of a server with an admin state are cut off.
func (s *service) deadlineText(srv *server.Server) string {
	deadline, immediateReason := s.newRemoval(srv.Addr(), srv).Deadline(time.Now())
	if immediateReason != "" {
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

// drainRemoved drains a server that is being removed. If it is draining already, that drain continues with a deadline.
func (s *service) drainRemoved(srv *server.Server, now time.Time) {
	addr := srv.Addr()
	srv.SetAdminState(model.AdminState{})
	if s.hasDrain(addr) {
		s.ensureDeadline(addr, srv, now)
		return
	}
	if d, inRotation := plan.Find(s.members, addr); inRotation {
		s.startDrain(d, srv, now)
	}
}

// A roll updates a server once its drain has finished on every director. That drain therefore does not finish while a
// remedy is repairing the machine. No further repair begins meanwhile, because remedies leave a drained server alone.

// drainsAwaitingRepair returns the servers of a service whose drain has to wait for that reason, sorted.
func (s *service) drainsAwaitingRepair(work *joblog.Supervisor) []netip.AddrPort {
	rolled := filter(s.drains.TakenOut(), func(addr netip.AddrPort) bool {
		return slices.ContainsFunc(s.adminStates[addr], override.IsOfRoll)
	})
	if len(rolled) == 0 {
		return nil
	}
	running := work.List()
	return filter(rolled, func(addr netip.AddrPort) bool {
		return slices.ContainsFunc(running, func(w model.Work) bool { return w.Repairs == addr.Addr() })
	})
}
