package notify

import (
	"fmt"
	"strings"

	"luavs/checks"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/outlook"
)

const resolvedPrefix = "Resolved: "

// beginning returns the line for a new problem.
func (r *report) beginning(p model.Problem) line {
	l := line{name: p.Name, whom: []string{p.Subject()}, what: checks.Printable(p.Statement(), maxSummary), facts: r.whereAndWhen(p)}
	if p.Addr != "" {
		l.server, l.state = &p, p.Effect
	}
	switch {
	case p.Name == model.ProblemServerDown:
	case p.Name == model.ProblemServiceAffected:
		l.what = p.Effect
		l.facts += ": " + checks.Printable(p.Evidence, maxSummary)
	case p.Name == model.ProblemIsolated:
		l.whom, l.what = []string{"No server"}, "responds to this director; LuaVS keeps them in rotation for now"
	case p.Name.Kind().IsFinding:
		l.whom, l.what = []string{outlook.AffectedText(p.Services) + ":"}, string(p.Name)
		l.detail = []string{p.Text(), outlook.Remedy(p)}
	default:
		l.detail = []string{"(" + string(p.Name) + ") " + p.Advice}
	}
	return l
}

// whereAndWhen returns the addresses and the start of a critical problem in parentheses, and nothing for a warning.
func (r *report) whereAndWhen(p model.Problem) string {
	if p.Severity != model.Critical {
		return ""
	}
	var addresses, facts []string
	if p.Service != "" {
		addresses = append(addresses, p.Service)
	}
	for _, name := range p.Services {
		if address, known := r.addresses[name]; known {
			addresses = append(addresses, address)
		}
	}
	if len(addresses) > 0 {
		facts = append(facts, journal.List(addresses, len(addresses)))
	}
	if !p.Since.IsZero() {
		facts = append(facts, "since "+p.Since.Local().Format("2006-01-02 15:04:05 MST"))
	}
	if len(facts) == 0 {
		return ""
	}
	return fmt.Sprintf(" (%s)", strings.Join(facts, ", "))
}

// summaryOf returns a problem in one line, for its alert.
func (r *report) summaryOf(p model.Problem) string {
	text := r.beginning(p).text()
	if p.Name.Kind().IsFinding {
		text = outlook.AffectedText(p.Services) + r.whereAndWhen(p) + ": " + p.Text() + " " + outlook.Remedy(p)
	}
	return checks.Printable(text, maxSummary)
}

// missed returns the line for a critical problem that has ended before it could be delivered.
func missed(a alert) line {
	return line{name: model.ProblemName(a.Name), what: checks.Printable("Delivered late, and already resolved: "+a.Summary, maxSummary)}
}

// end returns the line for a problem that is over.
func end(a alert) line {
	name := model.ProblemName(a.Name)
	subject := a.subject()
	switch {
	case name == model.ProblemServerDown:
		return line{name: name, whom: []string{subject}, what: "up again"}
	case name == model.ProblemServiceAffected:
		return line{name: name, whom: []string{subject}, what: "serves its clients again"}
	case name == model.ProblemIsolated:
		return line{name: name, whom: []string{subject}, what: "reaches servers again"}
	case name.Kind().IsFinding:
		return line{name: name, whom: []string{string(name)}, what: "no longer found"}
	case a.Service != "":
		return line{name: name, whom: []string{subject}, what: "no longer affected by " + string(name)}
	}
	return line{name: name, whom: []string{string(name)}, what: "has cleared. The alert was: " + a.Summary}
}

// dismissal returns the line for a problem that a policy has silenced.
func dismissal(a alert) line {
	l := end(a)
	l.what = "silenced, and may persist"
	if !l.name.Kind().IsFinding {
		l.what = "may still have " + string(l.name) + ", which was silenced"
	}
	return l
}

// removal returns the line for an outage of a real server or a virtual server that no longer exists.
func removal(a alert) line {
	return line{name: model.ProblemName(a.Name), whom: []string{a.subject()}, what: "was removed"}
}

// unnamedEnd returns the line for problems that are over, and of which only the IDs were saved.
func unnamedEnd() line {
	return line{name: model.ProblemServerDown, what: "problems from before the last reload or restart are resolved, or their servers were removed; see luavs events"}
}
