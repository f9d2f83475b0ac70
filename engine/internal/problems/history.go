package problems

import (
	"cmp"
	"strings"

	"luavs/engine/journal"
	"luavs/engine/model"
)

// Record adds the change to the event history.
func (c Change) Record(history *journal.Journal) {
	p := c.Problem
	if p.Name.Kind().HasOwnEvents {
		return
	}
	subject := journal.Subject{Service: p.Service, Name: p.ServiceName, Server: p.Server, Addr: p.Addr}
	if _, name, isVIP := strings.Cut(p.VIP, " "); isVIP {
		subject = journal.Subject{Service: name, Name: p.VIP}
	}
	policy := cmp.Or(p.Policy, "the director")
	switch {
	case c.Dismissed:
		history.Add(policy, subject, journal.Cleared, string(p.Name)+" was silenced", "")
	case c.Kind == model.EventResolved:
		history.Add(policy, subject, journal.Cleared, string(p.Name), "")
	case p.Name.Kind().IsFinding:
		history.Add(policy, subject, journal.Problem, string(p.Name)+": "+p.Text(), "")
	default:
		history.Add(policy, subject, journal.Problem, string(p.Name)+": "+p.Evidence, "")
	}
}
