package control

import (
	"cmp"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
)

// A handling says how the engine carries out one verb.
type handling struct {
	scope verbScope
	// sets is the setting that the verb changes.
	sets override.Setting
	// apply carries out the verb for one server. It runs in that server's loop.
	apply func(command, *service, commandTarget) error
}

// handlings has each of [request.Verbs]. The rows have no field names, so that one with a missing column does not
// compile.
var handlings = map[string]handling{
	request.DoDrain:       {everyMatch, override.AdminStates, command.applyAdminState},
	request.DoMaintenance: {everyMatch, override.AdminStates, command.applyAdminState},
	request.DoResume:      {resumableMatches, override.AdminStates, command.applyResume},
	request.DoWeight:      {oneAddress, override.Weight, command.applyWeight},
	request.DoForce:       {everyMatch, override.Force, command.applyForce},
	request.DoAdd:         {newAddress, override.Membership, command.applyAdd},
	request.DoRemove:      {oneAddress, override.Membership, command.applyRemove},
	request.DoClose:       {wholeService, override.AdminStates, command.applyClose},
	request.DoReopen:      {wholeService, override.AdminStates, command.applyReopen},
}

// A verbScope says which of the servers that [request.Command.Server] matches a command is for.
type verbScope int

const (
	// oneAddress makes it an error to match several addresses, unless [request.Command.All] is set.
	oneAddress verbScope = iota
	// everyMatch selects all matches, such as all ports of a machine.
	everyMatch
	// resumableMatches selects the matches that are drained, in maintenance or forced.
	resumableMatches
	// newAddress selects an address in one service, which need not be a server yet.
	newAddress
	// wholeService selects no server, but each virtual server that [request.Command.Service] names.
	wholeService
)

func (c command) applyAdminState(s *service, t commandTarget) error {
	m := c.adminStateOn(s.allAdminStates(t.key.addr), time.Now())
	c.Do = string(m.Kind) // An amendment may keep the kind.
	// A change of the server's state gets an entry of its own, so only a repeated or amended command needs one here.
	if t.adminState.Kind == m.Kind || t.absent || c.Amends != nil {
		c.addToHistory(t)
	}
	t.loop.adminState(s, t.key.addr, m)
	return nil
}

func (c command) applyResume(s *service, t commandTarget) error {
	// A server that is still forced has no admin states.
	if srv := s.roster.Find(t.key.addr); srv != nil && srv.HasForce() && c.endsForce(t) {
		s.endForce(srv, c.author())
		t.loop.followForce(s, srv)
		return nil
	}
	remaining := s.resumedAdminStates(t.key.addr, c.resumed)

	// The event history should show the command before the change of state that it causes.
	reason := override.ResumeReason(textfmt.OneLine(c.Why), remaining)
	t.loop.events.events.Add(t.loop.name, t.Subject, history.Resume, reason, c.By)
	t.loop.resume(s, t.key.addr, remaining, c.author())
	return nil
}

func (c command) applyWeight(s *service, t commandTarget) error {
	// A valid command has a duration or none, for which this returns zero.
	lasts, _ := schedule.ParseDuration(c.For)
	t.loop.setWeight(s, t.key.addr, *t.newWeight, lasts, c.author())
	c.addToHistory(t)
	return nil
}

func (c command) applyAdd(s *service, t commandTarget) error {
	m := model.DynamicServer{Addr: t.key.addr, Name: c.Name, Weight: *cmp.Or(c.Weight, new(1))}
	if err := t.loop.addMember(s, m, c.author()); err != nil {
		return err
	}
	c.addToHistory(t)
	return nil
}

func (c command) applyRemove(s *service, t commandTarget) error {
	if err := t.loop.removeMember(s, t.key.addr, c.author()); err != nil {
		return err
	}
	c.addToHistory(t)
	return nil
}

// addToHistory records the command in the event history, which has a kind of entry named after each verb.
func (c command) addToHistory(t commandTarget) {
	t.loop.events.events.Add(t.loop.name, t.Subject, history.Kind(c.Do), textfmt.OneLine(c.Why), c.By)
}
