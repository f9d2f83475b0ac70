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

// openingLine returns the line that announces a problem.
func (r *report) openingLine(p model.Problem) line {
	l := line{
		name:      p.Name,
		subjects:  []string{p.Subject()},
		predicate: checks.Printable(p.Statement(), maxSummary),
		facts:     r.whereAndWhen(p),
	}
	if p.Addr != "" {
		l.server = &p
		l.state = p.Effect
	}

	// This is the form of a finding within a message. An alert has room for only one line, which summaryOf builds.
	if p.Name.Kind().IsFinding {
		l.subjects = []string{outlook.AffectedText(p.Services) + ":"}
		l.predicate = string(p.Name)
		l.detail = []string{p.Text(), outlook.Remedy(p)}
		return l
	}
	switch p.Name {
	case model.ProblemServerDown:
		// This is the most common line, and it needs no advice.
	case model.ProblemServiceAffected:
		// Lines with the same name and predicate are merged into one sentence, whatever their facts. The evidence
		// therefore moves into the facts, so that outages with different causes are merged too.
		l.predicate = p.Effect
		l.facts += ": " + checks.Printable(p.Evidence, maxSummary)
	case model.ProblemIsolated:
		l.subjects = []string{"No server"}
		l.predicate = "responds to this director; LuaVS keeps them in rotation for now"
	default:
		l.detail = []string{"(" + string(p.Name) + ") " + p.Advice}
	}
	return l
}

// whereAndWhen returns, in parentheses, the addresses that a critical problem affects and the time at which it began.
// For a warning it returns an empty string.
func (r *report) whereAndWhen(p model.Problem) string {
	if p.Severity != model.Critical {
		return ""
	}
	var addresses []string
	if p.Service != "" {
		addresses = append(addresses, p.Service)
	}
	for _, name := range p.Services {
		if address, known := r.addresses[name]; known {
			addresses = append(addresses, address)
		}
	}

	var facts []string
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
	text := r.openingLine(p).text()
	if p.Name.Kind().IsFinding {
		text = outlook.AffectedText(p.Services) + r.whereAndWhen(p) + ": " + p.Text() + " " + outlook.Remedy(p)
	}
	return checks.Printable(text, maxSummary)
}

// missedLine returns the line for a critical problem that ended before it could be delivered.
func missedLine(a alert) line {
	text := "Delivered late, and already resolved: " + a.Summary
	return line{name: a.problemName(), predicate: checks.Printable(text, maxSummary)}
}

// recoveryLine returns the line for a problem that is over.
func recoveryLine(a alert) line {
	name := a.problemName()
	about := func(subject, predicate string) line {
		return line{name: name, subjects: []string{subject}, predicate: predicate}
	}
	switch name {
	case model.ProblemServerDown:
		return about(a.subject(), "up again")
	case model.ProblemServiceAffected:
		return about(a.subject(), "serves its clients again")
	case model.ProblemIsolated:
		return about(a.subject(), "reaches servers again")
	}
	if name.Kind().IsFinding {
		return about(string(name), "no longer found")
	}
	if a.Service != "" {
		return about(a.subject(), "no longer affected by "+string(name))
	}
	return about(string(name), "has cleared. The alert was: "+a.Summary)
}

// silencedLine returns the line for a problem that a policy has silenced.
func silencedLine(a alert) line {
	l := recoveryLine(a)
	l.predicate = "silenced, and may persist"
	// Without a virtual server or a director to name, recoveryLine makes the problem itself the subject.
	hasOwnSubject := a.Service != "" || l.name == model.ProblemIsolated
	if hasOwnSubject && !l.name.Kind().IsFinding {
		l.predicate = "may still have " + string(l.name) + ", which was silenced"
	}
	return l
}

// removedLine returns the line for an outage of a real server or a virtual server that no longer exists.
func removedLine(a alert) line {
	return line{name: a.problemName(), subjects: []string{a.subject()}, predicate: "was removed"}
}

// unnamedLine returns the line for problems that are over, and of which only the IDs were saved.
func unnamedLine() line {
	const text = "problems from before the last reload or restart are resolved, or their servers were removed; " +
		"see luavs events"
	// The real names are unknown. The name only determines how the line is grouped and sorted within the message.
	return line{name: model.ProblemServerDown, predicate: text}
}
