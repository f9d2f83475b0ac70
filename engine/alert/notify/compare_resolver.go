package notify

import (
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status/summary"
)

// A resolver decides whether a reported problem that is no longer open is really over, and how it has ended.
type resolver struct {
	list *model.ProblemList

	// undecided has the IDs of the problems that may or may not be over, and dismissed those of the silenced problems.
	undecided, dismissed map[problemID]bool

	// stillOpen has all open problems of the director. If a problem is absent from a report but present here, the
	// notifier has stopped covering it.
	stillOpen map[problemID]bool

	// outages has, for each real server and virtual server that exists, the problem that it would have if it were down.
	// That links a saved ID to its subject.
	outages map[problemID]problem.Problem

	// adopted has the problems that only other directors have seen.
	adopted map[problemID]bool

	// awaitsPolicies is true if the notifier covers other policies, which may not be active yet.
	awaitsPolicies bool
}

// newResolver returns a resolver that knows of no servers, which is enough for the problems of the director itself.
// Call addSubjects before using it for the problems of servers.
func newResolver(list *model.ProblemList) *resolver {
	r := &resolver{
		list:      list,
		undecided: map[problemID]bool{},
		dismissed: map[problemID]bool{},
		stillOpen: map[problemID]bool{},
		outages:   map[problemID]problem.Problem{},
	}
	for key := range list.Undecided {
		r.undecided[idOf(key)], r.undecided[commonID(key, list.Policies)] = true, true
		if key.Name == problem.ServiceAffected {
			key.Part = escalationPart
			r.undecided[idOf(key)] = true
		}
	}
	for key := range list.Dismissed {
		r.dismissed[idOf(key)], r.dismissed[commonID(key, list.Policies)] = true, true
	}
	for _, p := range list.Open {
		r.stillOpen[commonID(p.Key(), list.Policies)] = true
		for _, id := range idsOf(p) {
			r.stillOpen[id] = true
		}
	}
	return r
}

// addSubjects records which real servers and virtual servers exist.
func (r *resolver) addSubjects(subjects []history.Subject) {
	for _, subject := range subjects {
		outage := outageOf(subject)
		r.outages[idOf(outage.Key())] = outage
		if isOutage(outage) {
			escalation := escalationOf(outage)
			r.outages[idOf(escalation.Key())] = escalation
		}
	}
}

// outageOf returns the problem that a real server or a virtual server has while it is down.
func outageOf(subject history.Subject) problem.Problem {
	name := problem.ServerDown
	if subject.Addr == "" {
		name = problem.ServiceAffected
	}
	outage := problem.New(name, "")
	outage.Service, outage.ServiceName = subject.Service, subject.Name
	outage.Server, outage.Addr = subject.Server, subject.Addr
	return outage
}

// savedAlert returns the alert with which a problem was reported. If only its ID was saved and the ID is that of an
// outage, the alert is rebuilt from the server that still exists.
func (r *resolver) savedAlert(t *tracker, id problemID) Alert {
	saved := t.before[id].Alert
	outage, exists := r.outages[id]
	if !exists || !saved.isUnnamed() {
		return saved
	}
	rebuilt := t.origin.alertFor(outage)
	rebuilt.Summary = outage.Subject() + " " + outage.Effect
	return rebuilt
}

// isRemoved reports whether a problem is the outage of a real server or a virtual server that no longer exists.
func (r *resolver) isRemoved(id problemID, a Alert) bool {
	_, exists := r.outages[id]
	return a.isAboutOutage() && !exists
}

// isAboutOutage reports whether an alert is about a problem that [outageOf] returns.
func (a Alert) isAboutOutage() bool {
	name := a.problemName()
	return name == problem.ServerDown || name == problem.ServiceAffected
}

// isUndecided reports whether it is too early to say that an absent problem is over.
func (r *resolver) isUndecided(id problemID, a Alert) bool {
	if r.undecided[id] || r.list.Starting[a.Service] {
		return true
	}
	return !r.list.Complete && !r.isKnownDuringStartup(id, a)
}

// isKnownDuringStartup reports whether the absence of a problem can be trusted although the daemon is still starting.
// That holds for a problem of a server once its policy is active, and for a finding once the diagnosis has run.
func (r *resolver) isKnownDuringStartup(id problemID, a Alert) bool {
	if a.problemName() == problem.AlertFiring {
		// Another director may have opened it, and this one may not have its state yet.
		return false
	}
	kind := a.problemName().Kind()
	if kind.Shared {
		_, exists := r.outages[id]
		return exists || !r.awaitsPolicies
	}
	// The alert has no name if only the ID of its problem was saved, and Kind treats an empty name as a finding.
	isFinding := kind.IsFinding && a.Name != ""
	return isFinding && r.list.Diagnosed
}

// unnamedEnding is for problems that are over, and of which only the IDs were saved.
const unnamedEnding = "problems from before the last reload or restart are resolved, or their servers were removed; " +
	"see luavs events"

// ending says how a problem has ended.
func (r *resolver) ending(id problemID, a Alert) summary.Statement {
	p := problem.Problem{Name: a.problemName(), ServiceName: a.Service, Server: a.Server}
	s := summary.Recovery(p, a.Summary)
	primary := r.list.Rows[r.outages[id].Service].Primary
	switch {
	case a.isUnnamed():
		return a.sentence(unnamedEnding)
	case r.stillOpen[id]:
		s.Effect = "no longer reported by this notifier"
	case r.dismissed[id]:
		return summary.Dismissal(p)
	case r.isRemoved(id, a) && r.adopted[id]:
		s.Effect = "no longer reported by any director"
	case r.isRemoved(id, a):
		s.Effect = "was removed"
	case p.Name == problem.ServiceAffected && primary != "":
		s.Effect += ", with " + primary + " as the primary"
	}
	return s
}
