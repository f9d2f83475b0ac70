package control

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/rotation"
)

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
func (l *loop) applyWaiver(s *service) {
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
			l.takeOutServer(s, srv, s.adminStates[srv.Addr()].Drained(time.Time{}))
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
