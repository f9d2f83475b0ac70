package problems

import (
	"cmp"

	"luavs/engine/journal"
	"luavs/engine/model"
)

// Record adds the change to the event history, which luavs events prints.
func (c Change) Record(history *journal.Journal) {
	// A server that goes down, for example, is already recorded when its state changes. No such event marks a silence.
	if c.Problem.Name.Kind().HasOwnEvents && !c.Dismissed {
		return
	}

	const noOperator = ""
	policy := cmp.Or(c.Problem.Policy, "the director")
	kind, reason := c.historyEntry()
	history.Add(policy, historySubject(c.Problem), kind, reason, noOperator)
}

// historyEntry returns the kind and the text of the change's entry in the event history.
func (c Change) historyEntry() (kind journal.Kind, reason string) {
	name := string(c.Problem.Name)
	switch {
	case c.Dismissed:
		return journal.Cleared, name + " was silenced"
	case !c.isBeginning():
		return journal.Cleared, name
	case c.Problem.Name.Kind().IsFinding:
		// A finding of the network diagnosis has its own description of the effect, which its name does not convey.
		return journal.Problem, name + ": " + c.Problem.Text()
	}
	return journal.Problem, name + ": " + c.Problem.Evidence
}

// historySubject returns the subject under which the event history files a problem.
func historySubject(p model.Problem) journal.Subject {
	// A virtual IP is filed like a virtual server, so that users can search for it by the name "web".
	if p.VIP != "" {
		return journal.Subject{Service: p.VIPName, Name: p.VIP}
	}
	return journal.Subject{Service: p.Service, Name: p.ServiceName, Server: p.Server, Addr: p.Addr}
}
