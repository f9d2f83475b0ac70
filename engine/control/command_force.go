package control

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
)

// A forced server counts as up until the command expires, whatever its checks, its registry or a hold-down say. Whatever
// would refuse the command also ends it, so a roll still needs a real pass, and a database gets no second writer.

func forceKey(addr netip.AddrPort) override.Key {
	return override.Key{Server: addr, Setting: override.Force}
}

// objectionToForce says why a server must not be forced, or returns "".
func (s *service) objectionToForce(addr netip.AddrPort) string {
	// The store is asked, because the server may have yet to follow a resume that has arrived together with the force.
	all := s.allAdminStates(addr)
	switch {
	case s.hasOneWriter():
		return "its checks or its policy choose a primary, and a database must not get a second writer"
	case len(all) > 0:
		return "it is kept out by " + override.Describe(all)
	}
	return ""
}

// hasOneWriter reports whether anything suggests that only one server of the service may get clients.
func (s *service) hasOneWriter() bool {
	if !s.noneCompetes {
		s.noneCompetes = !slices.ContainsFunc(s.roster.Listed(), (*server.Server).CompetesForWrites)
	}
	policyChoosesOne := s.decl.DeciderTraits.SelectsOne || s.exclusive || s.roles != nil
	return policyChoosesOne || !s.noneCompetes
}

// endForce ends the force of a server, whose state follows at its next update.
func (s *service) endForce(srv *server.Server, by override.Author) {
	s.env.events.events.Add(s.env.name, s.subject(srv), history.Unforced, by.Why, by.By)
	s.commands.End(forceKey(srv.Addr()), by)
	srv.SetForce(nil)
	s.env.changes.add(s, rotationChanged)
}

// reviewForce ends the force of a server if there is an objection to it now. It precedes each update of the server.
func (s *service) reviewForce(srv *server.Server) {
	s.noneCompetes = s.noneCompetes && !srv.CompetesForWrites()
	if !srv.HasForce() {
		return
	}
	objection := s.objectionToForce(srv.Addr())
	if objection != "" {
		s.endForce(srv, override.Author{Why: objection})
	}
}

func (o *overrides) followForce(s *service, srv *server.Server) {
	srv.SetForce(s.commands.Force(srv.Addr()))
	if s.isManaged() {
		o.updateServer(srv, s, time.Now())
		o.env.changes.add(s, inputChanged)
	}
}

// forgetForces removes the last effects of the forces that have ended. Call it only after an up-to-date decision.
func (s *service) forgetForces() {
	for _, srv := range s.roster.Listed() {
		srv.ForgetForce()
	}
}

// A forcedHealth is what the checks say of a forced server. It is zero for any other.
type forcedHealth struct{ isUpByForce, isDead bool }

func forcedHealthOf(srv *server.Server) forcedHealth {
	return forcedHealth{isUpByForce: srv.IsUpByForce(), isDead: srv.IsForced() && srv.Failed()}
}

// recordForcedHealth records that a forced server has died or recovered. Its state stays up, so there is no event.
func (s *service) recordForcedHealth(srv *server.Server, before forcedHealth, now time.Time) {
	after := forcedHealthOf(srv)
	switch {
	case after.isDead && !before.isDead:
		s.env.events.events.AddAt(now, s.env.name, s.subject(srv), history.Down, srv.Reason(), "")
		logDown(s.env.log, srv, transitionAttrs(srv, s, srv.State()))
	case before.isUpByForce && srv.UnforcedHealth() == model.StateUp:
		s.env.events.events.AddAt(now, s.env.name, s.subject(srv), history.Up, srv.Reason(), "")
	}
}
