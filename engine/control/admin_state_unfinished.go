package control

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/pool/override"
	"luavs/engine/rotation"
	"luavs/ipvs"
)

// Work that ends early must not leave a server out for no reason, nor return one that it has half changed. The kind of
// its run decides what becomes of the admin states that it has set.

// settleRuns acts on the admin states of the jobs, handlers, remedies, rolls and waits that have ended; see
// [model.RunKind].
func (o *overrides) settleRuns(s *service) {
	unfinished, hasChanged := s.commands.SettleRuns()
	if hasChanged {
		o.env.changes.add(s, rotationChanged)
	}
	for _, mark := range unfinished {
		switch {
		case mark.Run.Kind == model.RunRepair:
			o.env.log.Info("remedy: released a server after an interrupted run", "service", s.key(), "server", mark.Server)
			o.endCommand(s, override.KeyOf(mark.Record), o.policyAuthor())
		case mark.Run.Kind == model.RunWait:
			o.env.log.Info("released a server after an unfinished wait for its drain", "service", s.key(), "server", mark.Server)
			o.endCommand(s, override.KeyOf(mark.Record), o.policyAuthor())
		case s.isManaged():
			// Only the kernel's table tells whether the server of a lost roll was still draining.
			o.settleRoll(s, mark.Record, mark.End)
		}
	}
}

// sharedRuns returns the runs that are responsible for the admin states of a service, on any director.
func (o *overrides) sharedRuns(s *service) override.SharedRuns {
	isBackup := func() bool {
		vips := o.elections.VIPs
		if vips == nil {
			return false
		}
		_, isBackup := vrrp.BackupOf(vips(), s.key().Addr.Addr())
		return isBackup
	}
	return override.SharedRuns{Commands: s.commands, Group: o.group(), IsBackup: isBackup}
}

// A roll job that is interrupted cannot end its drains. A server whose update may have begun then stays out, because its
// checks can pass in the middle of the update. Any other returns at once.

const interruptedByReload = "a reload or restart interrupted it"

// settleRoll ends or amends the drain of a roll that has not finished. Its end is nil if that is unknown.
func (o *overrides) settleRoll(s *service, drain *override.Record, end *model.RunEnd) {
	if end == nil {
		end = &model.RunEnd{IsInterrupted: true}
		isStillDraining := s.adminStateOf(drain.Server).Out.IsZero() && s.entry.MayHave(drain.Server)
		if isStillDraining {
			end.Untouched = drain.Server.Addr()
		}
	}
	switch {
	case end.Untouched == drain.Server.Addr():
		o.endCommand(s, override.KeyOf(drain), o.policyAuthor())
	case end.IsInterrupted:
		o.leaveOut(s, expiring(*drain), interruptedByReload)
	default:
		o.leaveOut(s, *drain, end.Failure)
	}
}

// ExpireRolls starts the timeout of the drains that no run is responsible for, such as those of a cancelled job.
// Package rolling calls it when a policy becomes active.
func (c *policyAPI) ExpireRolls(ctx context.Context, key ipvs.ServiceKey, job model.Owner) error {
	return c.command(ctx, key, func(l *loop, s *service) error {
		l.overrides.settleRuns(s)
		for _, r := range s.commands.Leftovers(job) {
			if r.For == 0 {
				l.overrides.settleRoll(s, r, nil)
			}
		}
		return nil
	})
}

// expireAbandonedRolls ends the drains that a dead director can no longer end.
func (e *Engine) expireAbandonedRolls(loops loopSet) error {
	if e.group.Load() == nil {
		return nil
	}
	for _, l := range loops {
		l.send(l.overrides.expireAbandonedRolls)
	}
	return nil
}

func (o *overrides) expireAbandonedRolls() {
	for _, s := range o.services.declared {
		for _, drain := range o.sharedRuns(s).OverdueRolls(time.Now()) {
			overdue := *drain
			overdue.Grace = 0 // The roll's timeout has already passed.
			o.leaveOut(s, expiring(overdue), "its director cannot be reached")
			o.env.changes.add(s, rotationChanged)
		}
	}
}

// expiring returns a drain that ends after the timeout of its roll, which is its grace.
func expiring(drain override.Record) override.Record {
	// Zero would mean never.
	drain.For = max(time.Since(drain.Since)+drain.Grace, time.Nanosecond)
	// The old deadline would cut off the clients that the server gets as a last resort; see [waiver].
	drain.Deadline = 0
	return drain
}

// leaveOut flags a drain as interrupted, which raises the problem roll-stopped. The first cause is kept.
func (o *overrides) leaveOut(s *service, drain override.Record, cause string) {
	drain.RollStopped = cmp.Or(drain.RollStopped, cause)
	drain.Run = model.RunRecord{}
	s.commands.Amend(drain)
	s.commands.NoteInterruption(override.KeyOf(&drain))
	o.follow(s, override.KeyOf(&drain))
}

// The drain that a reload or restart leaves of a roll job is a precaution, because the update may still be running. Like
// weak evidence, it keeps a healthy server out only while others serve. Each director waives it for itself. The command
// stays, so that the next roll still waits, and a director that reaches no other server changes nothing for its peers.

// A waiver suspends the precautionary drains of a service.
type waiver struct {
	// servers are those whose drain is suspended.
	servers []netip.AddrPort

	// tooFew is how many other servers were usable when the waiver began. It is above zero if the policy selected none
	// of them, for example because they made no quorum.
	tooFew int
}

// covers reports whether the drain of a server is suspended. The receiver may be nil.
func (w *waiver) covers(addr netip.AddrPort) bool {
	return w != nil && slices.Contains(w.servers, addr)
}

// isPrecaution reports whether a server's only admin state is such a drain. That of a job which was cancelled on
// purpose does not expire.
func isPrecaution(all model.AdminStateSet) bool {
	return len(all) == 1 && all[0].RollStopped != "" && !all[0].Expires.IsZero()
}

// adminStatesInForce returns the admin states of a server, unless they are waived.
func (s *service) adminStatesInForce(addr netip.AddrPort) model.AdminStateSet {
	all := s.adminStates[addr]
	if isPrecaution(all) && s.waiver.covers(addr) {
		return nil
	}
	return all
}

// restoreWaiver continues the waiver of a server that was saved without an admin state, if a command still drains it.
func (s *service) restoreWaiver(addr netip.AddrPort) {
	if isPrecaution(s.allAdminStates(addr)) {
		s.waiver = cmp.Or(s.waiver, &waiver{})
		s.waiver.servers = append(s.waiver.servers, addr)
	}
}

// applyWaiver suspends or restores the precautionary drains of a service, once its servers have their first results.
func (o *overrides) applyWaiver(s *service) {
	if s.lacksFirstResults() {
		return
	}
	var drained server.List
	for addr, all := range s.adminStates {
		if isPrecaution(all) && s.server(addr) != nil {
			drained = append(drained, s.server(addr))
		}
	}
	slices.SortFunc(drained, func(a, b *server.Server) int { return a.Addr().Compare(b.Addr()) })

	s.waiver = s.nextWaiver(drained)
	for _, srv := range drained {
		mustBeTakenOut := !s.waiver.covers(srv.Addr())
		if srv.IsTakenOut() != mustBeTakenOut {
			// The server gets new connections, so its drain no longer counts as finished.
			o.takeOutServer(s, srv, s.adminStates[srv.Addr()].Drained(time.Time{}))
		}
	}
}

// nextWaiver returns the waiver for the servers with a precautionary drain, or nil if the service can do without them.
func (s *service) nextWaiver(drained server.List) *waiver {
	var healthy []netip.AddrPort
	for _, srv := range drained {
		if srv.Health() == model.StateUp {
			healthy = append(healthy, srv.Addr())
		}
	}
	if len(healthy) == 0 {
		return nil
	}
	others := filter(s.roster.Listed(), func(srv *server.Server) bool {
		return rotation.CanTakeClients(srv) && !isPrecaution(s.adminStates[srv.Addr()])
	})

	if s.waiver == nil {
		if s.canRelyOn(others) {
			return nil
		}
		return &waiver{servers: healthy, tooFew: len(others)}
	}
	// A server that has returned gets the chance to enter the rotation first, so that the table is never empty.
	if len(others) > s.waiver.tooFew && !s.awaitsPolicy() {
		return nil
	}
	return &waiver{servers: healthy, tooFew: s.waiver.tooFew}
}

// canRelyOn reports whether one of some usable servers is in rotation, or may be about to enter it.
func (s *service) canRelyOn(usable server.List) bool {
	if s.pending.has(stepDecide) || s.deciding {
		return len(usable) > 0
	}
	return slices.ContainsFunc(usable, s.getsClients)
}

// waivedProblems keeps roll-stopped open for the servers whose status no longer shows their drain.
func (s *service) waivedProblems() (all []problem.Problem) {
	if s.waiver == nil {
		return nil
	}
	for _, addr := range s.waiver.servers {
		if !isPrecaution(s.adminStates[addr]) {
			continue
		}
		p := problem.New(problem.RollStopped, "the roll stopped at this server, but no other can take its clients")
		p.Effect = "used as a last resort"
		p.Addr = addr.String()
		p.Advice = "Check its update, and repair the other servers."
		all = append(all, p)
	}
	return all
}
