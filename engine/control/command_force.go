package control

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/internal/clock/schedule"
)

// A forced server counts as up until the command expires, whatever its checks, its registry or a hold-down say. Whatever
// would refuse the command also ends it, so a roll still needs a real pass, and a database gets no second writer.

func forceKey(addr netip.AddrPort) override.Key {
	return override.Key{Server: addr, Setting: override.Force}
}

// checkForce returns an error if one of the targets of a loop must not be forced. It must run in that loop.
func checkForce(l *policyLoop, targets []commandTarget) error {
	for _, t := range targets {
		objection := l.services.declared[t.key.service].objectionToForce(t.key.addr)
		if t.removed {
			objection = "it has been removed"
		}
		if objection != "" {
			return fmt.Errorf("%s cannot be forced up in %s: %s", t.serverLabel(), t.serviceLabel(), objection)
		}
	}
	return nil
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

// findBystanders notes which matches of one name, or of tags, a force is not meant for: those that refuse connections
// while others do not.
func findBystanders(matches []commandTarget) {
	someAccept := slices.ContainsFunc(matches, func(t commandTarget) bool { return t.isListed() && !t.refuses })
	hasSeveralAddrs := slices.ContainsFunc(matches, func(t commandTarget) bool { return t.Addr != matches[0].Addr })
	for i, t := range matches {
		matches[i].isBystander = t.refuses && someAccept && hasSeveralAddrs
	}
}

// forceWarnings warns of a server, which may be nil, that has just been forced although it is dead.
func forceWarnings(srv *server.Server, t commandTarget) []string {
	if srv == nil || !srv.IsDead() {
		return nil
	}
	format := "%s counts as up in %s although its checks cannot connect; to undo that, run luavs resume %v"
	if !srv.IsForced() {
		format = "%s gets no clients of %s until it accepts connections; to overrule that too, force %v"
	}
	return []string{fmt.Sprintf(format, t.serverLabel(), t.serviceLabel(), t.key.addr)}
}

// force returns the override that a valid force gives a server.
func (c command) force(t commandTarget) model.Override {
	// A valid command has a duration.
	lasts, _ := schedule.ParseDuration(c.For)
	return model.Override{Do: override.DoForce, For: lasts, UnlessDead: t.isBystander}
}

func (c command) applyForce(s *service, t commandTarget) error {
	c.addToHistory(t)
	t.loop.putCommand(s, c.author().Sign(override.Record{Server: t.key.addr, Override: c.force(t)}))
	return nil
}

// endsForce reports whether a resume ends a force of a server. A resume with an owner ends only what that has set.
func (c command) endsForce(t commandTarget) bool { return t.isForced && c.Owner == "" }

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

func (l *loop) followForce(s *service, srv *server.Server) {
	srv.SetForce(s.commands.Force(srv.Addr()))
	if s.isManaged() {
		l.updateServer(srv, s, time.Now())
		l.changes.add(s, inputChanged)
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
