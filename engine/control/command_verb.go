package control

import (
	"cmp"
	"time"

	"luavs/checks"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/internal/clock/schedule"
)

// The verbs that [Engine.Order] carries out. They have no type of their own, because [Order.Do] is a string.
const (
	DoDrain       = "drain"
	DoMaintenance = "maintenance"
	DoResume      = "resume"
	DoWeight      = "weight"
	DoAdd         = "add"
	DoRemove      = "remove"
	DoForce       = "force"
	DoClose       = "close"
	DoReopen      = "reopen"
)

// DoYield is the verb of an order for a VIP, not for a server. The daemon passes it to VRRP instead of
// the engine.
const DoYield = "yield"

// A verb describes how the engine handles one value of [Order.Do].
type verb struct {
	name  string
	scope verbScope
	// fields says which optional fields of an [Order] the verb accepts or requires.
	fields verbFields
	// sets is the setting that the verb changes.
	sets override.Setting
	// apply carries out the verb for one server. It runs in that server's loop.
	apply func(Order, *service, commandTarget) error
}

// verbs has each verb. The rows have no field names, so that one with a missing column does not compile.
var verbs = []verb{
	{DoDrain, everyMatch, takesSeveral | takesFor | takesDeadline | takesKeep, override.AdminStates, Order.applyAdminState},
	{DoMaintenance, everyMatch, takesSeveral | takesFor | takesDeadline | takesKeep, override.AdminStates, Order.applyAdminState},
	{DoResume, markedMatches, takesSeveral | takesRepeat, override.AdminStates, Order.applyResume},
	{DoWeight, oneAddress, takesFor | takesWeight | needsWeight, override.Weight, Order.applyWeight},
	{DoForce, everyMatch, takesSeveral | takesFor, override.Force, Order.applyForce},
	{DoAdd, newAddress, takesWeight | takesName, override.Membership, Order.applyAdd},
	{DoRemove, oneAddress, takesNothing, override.Membership, Order.applyRemove},
	{DoClose, wholeService, takesFor | takesDeadline | takesKeep, override.AdminStates, Order.applyClose},
	{DoReopen, wholeService, takesRepeat, override.AdminStates, Order.applyReopen},
}

// A verbScope says which of the servers that [Order.Server] matches an order is for.
type verbScope int

const (
	// oneAddress makes it an error to match several addresses, unless [Order.All] is set.
	oneAddress verbScope = iota
	// everyMatch selects all matches, such as all ports of a machine.
	everyMatch
	// markedMatches selects the matches that are drained, in maintenance or forced.
	markedMatches
	// newAddress selects an address in one service, which need not be a server yet.
	newAddress
	// wholeService selects no server, but each virtual server that [Order.Service] names.
	wholeService
)

// verbFields is a set of rules for the optional fields of an [Order].
type verbFields uint

const (
	takesDeadline verbFields = 1 << iota
	takesSeveral
	takesFor
	takesKeep
	takesRepeat
	takesName
	takesWeight
	needsWeight

	takesNothing verbFields = 0
)

func (f verbFields) has(rule verbFields) bool { return f&rule != 0 }

// Verbs returns the verbs that [Engine.Order] carries out.
func Verbs() []string {
	var all []string
	for _, v := range verbs {
		all = append(all, v.name)
	}
	return all
}

// verbOf returns the verb with a name, or the zero verb if there is none.
func verbOf(name string) verb {
	for _, v := range verbs {
		if v.name == name {
			return v
		}
	}
	return verb{}
}

func (o Order) applyAdminState(s *service, t commandTarget) error {
	m := o.adminState(time.Now())
	// A change of the server's state gets an entry of its own, so only a repeated command needs one here.
	if t.adminState.Kind == m.Kind || t.absent {
		o.addToHistory(t)
	}
	t.loop.adminState(s, t.key.addr, m)
	return nil
}

func (o Order) applyResume(s *service, t commandTarget) error {
	// A server that is still forced has no admin states.
	if srv := s.roster.Find(t.key.addr); srv != nil && srv.HasForce() && o.endsForce(t) {
		t.loop.endForce(s, srv, o.author())
		t.loop.followForce(s, srv)
		return nil
	}
	remaining := s.resumedAdminStates(t.key.addr, o.resumed)

	// The event history should show the command before the change of state that it causes.
	t.loop.events.events.Add(t.loop.name, t.Subject, history.Resume, override.ResumeReason(checks.OneLine(o.Why), remaining), o.By)
	t.loop.resume(s, t.key.addr, remaining, o.author())
	return nil
}

func (o Order) applyWeight(s *service, t commandTarget) error {
	// A valid order has a duration or none, for which this returns zero.
	lasts, _ := schedule.ParseDuration(o.For)
	t.loop.setWeight(s, t.key.addr, *t.newWeight, lasts, o.author())
	o.addToHistory(t)
	return nil
}

func (o Order) applyAdd(s *service, t commandTarget) error {
	m := model.DynamicServer{Addr: t.key.addr, Name: o.Name, Weight: *cmp.Or(o.Weight, new(1))}
	if err := t.loop.addMember(s, m, o.author()); err != nil {
		return err
	}
	o.addToHistory(t)
	return nil
}

func (o Order) applyRemove(s *service, t commandTarget) error {
	if err := t.loop.removeMember(s, t.key.addr, o.author()); err != nil {
		return err
	}
	o.addToHistory(t)
	return nil
}

// addToHistory records the order in the event history, which has a kind of entry named after each verb.
func (o Order) addToHistory(t commandTarget) {
	t.loop.events.events.Add(t.loop.name, t.Subject, history.Kind(o.Do), checks.OneLine(o.Why), o.By)
}
