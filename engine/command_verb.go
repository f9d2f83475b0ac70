package engine

import (
	"cmp"
	"time"

	"luavs/checks"
	"luavs/engine/internal/replica"
	"luavs/engine/journal"
	"luavs/engine/model"
)

// The verbs that [Engine.Order] carries out. They have no type of their own, because [Order.Do] is a string.
const (
	DoDrain       = "drain"
	DoMaintenance = "maintenance"
	DoResume      = "resume"
	DoWeight      = "weight"
	DoAdd         = "add"
	DoRemove      = "remove"
)

// DoYield is the verb of an order for a VIP, not for a server. The daemon passes it to VRRP instead of
// the engine.
const DoYield = "yield"

// A verb is what the engine knows about one value of [Order.Do].
type verb struct {
	name  string
	scope verbScope
	takes verbFields
	sets  replica.Setting                        // what other directors are told of
	entry journal.Kind                           // how the journal records it
	apply func(Order, verb, commandTarget) error // runs in the loop of the server
}

// verbs has each verb. The rows have no field names, so that one with a missing column does not compile.
var verbs = []verb{
	{DoDrain, everyMatch, takesDeadline, replica.Marks, journal.Drain, Order.applyMark},
	{DoMaintenance, everyMatch, takesDeadline, replica.Marks, journal.Maintenance, Order.applyMark},
	{DoResume, markedMatches, takesNothing, replica.Marks, journal.Resume, Order.applyResume},
	{DoWeight, oneAddress, takesWeight | needsWeight, replica.Weight, journal.Weight, Order.applyWeight},
	{DoAdd, newAddress, takesWeight | takesName, replica.Membership, journal.Add, Order.applyAdd},
	{DoRemove, oneAddress, takesNothing, replica.Membership, journal.Remove, Order.applyRemove},
}

// A verbScope says which of the servers that [Order.Server] matches an order is for.
type verbScope int

const (
	oneAddress    verbScope = iota // several addresses are an error without [Order.All]
	everyMatch                     // such as all ports of a machine
	markedMatches                  // those that are drained or in maintenance
	newAddress                     // a server that need not exist yet, in one service
)

// verbFields is a set of rules for the optional fields of an [Order].
type verbFields uint

const (
	takesDeadline verbFields = 1 << iota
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

func (o Order) applyMark(v verb, s commandTarget) error {
	m := o.mark(time.Now())
	if s.mark.Kind == m.Kind { // otherwise the journal has the new state
		o.note(v, s)
	}
	return s.loop.mark(s.key, m)
}

func (o Order) applyResume(v verb, s commandTarget) error {
	o.note(v, s) // before the new state
	service, err := s.loop.findServer(s.key)
	if err != nil {
		return err
	}
	s.loop.markServer(service, service.server(s.key.addr), service.resumedMarks(s.key.addr, o.resumed))
	return nil
}

func (o Order) applyWeight(v verb, s commandTarget) error {
	if err := s.loop.setWeight(s.key.service, s.key.addr, *o.Weight); err != nil {
		return err
	}
	o.note(v, s)
	return nil
}

func (o Order) applyAdd(v verb, s commandTarget) error {
	m := model.Member{Addr: s.key.addr, Name: o.Name, Weight: *cmp.Or(o.Weight, new(1))}
	if err := s.loop.addMember(s.key.service, m); err != nil {
		return err
	}
	o.note(v, s)
	return nil
}

func (o Order) applyRemove(v verb, s commandTarget) error {
	if err := s.loop.removeMember(s.key.service, s.key.addr); err != nil {
		return err
	}
	o.note(v, s)
	return nil
}

// note adds the order to the journal.
func (o Order) note(v verb, s commandTarget) {
	s.loop.events.journal.Add(s.loop.name, s.Subject, v.entry, checks.OneLine(o.Why), o.By)
}
