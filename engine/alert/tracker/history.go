package tracker

import (
	"cmp"

	"luavs/engine/model/history"
	"luavs/engine/model/problem"
)

// Record adds the change to the event history, which luavs events prints.
func (c Change) Record(history *history.Log) {
	// Some kinds of problem are skipped, because the history already has other events for them, such as "down" and "up"
	// for a server. No such event occurs when a silence in the policy dismisses the problem, so that is recorded here.
	if c.Problem.Name.Kind().HasOwnEvents && !c.Dismissed {
		return
	}

	const noOperator = ""
	policy := cmp.Or(c.Problem.Policy, "the director")
	kind, reason := c.historyEntry()
	history.Add(policy, historySubject(c.Problem), kind, reason, noOperator)
}

// historyEntry returns the kind and the text of the change's entry in the event history. Each end of a problem has the
// kind Cleared, and only the text tells whether the problem was fixed or dismissed.
func (c Change) historyEntry() (kind history.Kind, reason string) {
	name := string(c.Problem.Name)
	switch {
	case c.Dismissed:
		return history.Cleared, name + " was silenced"
	case !c.isBeginning():
		return history.Cleared, name
	case c.Problem.Name.Kind().IsFinding:
		// The network diagnosis uses names such as "rp-filter", which do not say what goes wrong. The full text does.
		return history.Problem, name + ": " + c.Problem.Text()
	case c.Problem.Name == problem.ServiceAffected:
		// Its evidence would only repeat the entries of the servers.
		return history.Problem, name + ": it " + c.Problem.Effect
	}
	return history.Problem, name + ": " + c.Problem.Evidence
}

// historySubject returns the subject under which the event history files a problem.
func historySubject(p problem.Problem) history.Subject {
	// The problem of a virtual IP is filed under the same subject as its VRRP events.
	if p.VIP != "" {
		id := p.VIPName // such as "web"
		label := p.VIP  // such as "vrrp web"
		return history.Subject{Service: id, Name: label}
	}
	return history.Subject{Service: p.Service, Name: p.ServiceName, Server: p.Server, Addr: p.Addr}
}
