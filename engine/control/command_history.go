package control

import (
	"cmp"
	"fmt"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
)

// This file tells the event history and the log of the commands that change without an operator of this director.

// reportChange writes a change to the event history or the log, before it takes effect.
func (s *service) reportChange(c override.Change) {
	srv := s.roster.Find(c.Server)
	switch c.Cause {
	case override.Received, override.Expired:
		s.env.events.recordCommand(s, c.Key, c.After)
	case override.Invalidated:
		if c.Before != nil && !c.Before.Absence.Since.IsZero() {
			s.logDiscarded(c.Before)
		}
	case override.Ignored:
		if c.Setting == override.Weight && srv != nil {
			s.reportInapplicable(fmt.Errorf("server %v: weight %d replaces a declared weight of %d, which is %d here",
				c.Server, c.After.Weight, c.After.Declared, srv.Declared().Destination.Weight))
		}
	}
}

// endings has the kind of entry in the event history for the end of a command. A command itself has that of its verb.
var endings = map[override.Setting]history.Kind{
	override.AdminStates: history.Resume,
	override.Weight:      history.Weight,
	override.Membership:  history.Remove,
	override.Force:       history.Unforced,
}

// recordCommand adds a command or its end to the event history. It leaves out an admin state that is about to change
// the state of its server, because that gets an entry of its own.
func (l *eventLog) recordCommand(s *service, k override.Key, c model.Override) {
	if k.Server == override.AllServers {
		l.recordClosure(s, c)
		return
	}
	kind := cmp.Or(history.Kind(c.Do), endings[k.Setting])
	srv := s.roster.Find(k.Server)
	if k.Setting == override.AdminStates {
		after := s.commands.AdminStates(k.Server, s.adminStates[k.Server])
		changesState := srv != nil && after.InEffect().Kind != s.adminStateOf(k.Server).Kind
		switch {
		case kind == history.Resume:
			c.Why = override.ResumeReason(c.Why, after)
		case changesState && after.InEffect().Owner == k.Owner:
			return
		}
	}
	subject := s.subject(srv)
	subject.Addr = k.Server.String()
	subject.Server = cmp.Or(subject.Server, c.Name, subject.Addr)
	l.events.Add(l.policy, subject, kind, c.Why, c.By)
}

// recordClosure adds a closure that another director has issued, or the end of one, to the event history.
func (l *eventLog) recordClosure(s *service, c model.Override) {
	kind := history.Close
	if c.Do == "" {
		kind = history.Reopen
	}
	l.events.Add(l.policy, s.subject(nil), kind, c.Why, c.By)
}

func (s *service) reportInapplicable(err error) {
	s.env.log.Warn("order of another director does not fit this policy", "service", s.decl.Name, "err", err,
		"fix", "deploy the same policy on all directors")
	s.env.events.addToHistory(s, history.Failed, "command from another director: "+err.Error())
}

// logDiscarded logs that a command is discarded, because its server has not returned.
func (s *service) logDiscarded(r *override.Record) {
	s.env.log.Info("server has not returned; discarding its administrative state",
		"service", s.decl.Name, "server", r.Absence.Name, "state", r.Do,
		"fix", "repeat your command when the server is back, if you still need it")
}
