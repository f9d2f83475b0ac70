package summary

import (
	"cmp"
	"strings"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// A Statement is one thing that a message has to say, such as that a server is down or up again.
type Statement struct {
	// Subject is a virtual server, or another part of the director. Server is one of its real servers, or empty.
	Subject, Server string

	// Effect follows the subject or the server, and Evidence is its cause.
	Effect, Evidence string

	// Facts follow the effect where there is room for them, as an address does.
	Facts string

	// IsSentence is true if Effect is a whole sentence, which names its own subject.
	IsSentence bool

	// Advice has further lines. A digest gives each of them once.
	Advice []string

	// Row describes the virtual server as a whole. It is zero if that is unknown or beside the point.
	Row model.RowSummary

	// problem is the kind that the statement announces, if any.
	problem problem.Name
}

// String returns the statement as a sentence, without its advice.
func (s Statement) String() string { return s.entry().text(phrase.WithHosts) }

// entry returns the statement as it stands alone.
func (s Statement) entry() entry {
	e := entry{
		subjects: []string{s.Subject}, effect: s.Effect, facts: s.Facts, isSentence: s.IsSentence,
		evidence: textfmt.Printable(s.Evidence, maxEvidence), policyReason: s.Row.Reason, advice: s.Advice,
	}
	if s.Server != "" {
		e.subjects = []string{s.Server + " in " + s.Subject}
	}
	if s.problem == problem.ServiceAffected && s.Row.BriefOutage != "" {
		// This evidence has the main troubles and the reason of the policy, so it gets their room too.
		e.evidence = textfmt.Printable(s.Evidence, maxDigestLine)
		e.briefEvidence = textfmt.Printable(s.Row.BriefOutage, maxDigestLine)
		e.explained = s.Row.Explained
		e.policyReason = ""
	}
	return e
}

// Opening returns the statement that announces a problem. Addresses has those of virtual servers by name.
func Opening(p problem.Problem, row model.RowSummary, addresses map[string]string) Statement {
	s := Statement{
		Subject: cmp.Or(p.ServiceName, p.Subject()), Server: p.Server, Effect: p.Effect, Evidence: p.Evidence,
		Facts: whereAndWhen(p, addresses), Row: row, problem: p.Name,
	}
	switch {
	case p.Name.Kind().IsFinding:
		s.Subject = clientsOf(p.Services, maxEvidence)
		s.Effect = "are affected: " + string(p.Name)
		s.Evidence = ""
		s.Advice = []string{p.Text(), Remedy(p)}
	case p.Name == problem.Isolated:
		s.Effect = "No server responds to this director; LuaVS keeps them in rotation for now"
		s.IsSentence = true
		s.Evidence = ""
		if p.Advice != p.Name.Kind().Advice {
			s.Advice = []string{p.Advice}
		}
	case namesPrimary(p, row):
		s.Advice = []string{row.Primary + " is the primary of " + s.Subject + "."}
	case !isShownByState(p):
		s.Advice = []string{"(" + string(p.Name) + ") " + p.Advice}
	}
	return s
}

// OpeningLine is like [Opening] for an alert, which has one line of so many bytes. The virtual servers of a finding may
// take half of them, or all that its explanation leaves.
func OpeningLine(p problem.Problem, row model.RowSummary, addresses map[string]string, room int) string {
	s := Opening(p, row, addresses)
	line := s.String()
	if p.Name.Kind().IsFinding {
		rest := " are affected" + s.Facts + ": " + strings.Join(s.Advice, " ")
		line = clientsOf(p.Services, max(room/2, room-len(rest))) + rest
	}
	if namesPrimary(p, row) {
		line += "; " + row.Primary + " is the primary"
	}
	return textfmt.Printable(line, room)
}

// namesPrimary reports whether a problem is the failure of a database server, which makes a reader ask for the primary.
func namesPrimary(p problem.Problem, row model.RowSummary) bool {
	return p.Name == problem.ServerDown && row.Primary != ""
}

func clientsOf(services []string, room int) string {
	const prefix = "Clients of "
	if len(services) == 0 {
		return "Clients"
	}
	return prefix + phrase.ListWithin(services, room-len(prefix))
}

// whereAndWhen returns, in parentheses, the addresses that a critical problem affects and the time at which it began.
// For a warning it returns an empty string.
func whereAndWhen(p problem.Problem, addresses map[string]string) string {
	var affected, facts []string
	if p.Name == problem.ServerDown {
		affected = append(affected, p.Addr) // It is critical only in a monitor, which has no address.
	} else if p.Service != "" {
		affected = append(affected, p.Service)
	}
	for _, name := range p.Services {
		if address, known := addresses[name]; known {
			affected = append(affected, address)
		}
	}
	if len(affected) > 0 {
		facts = append(facts, history.List(affected, len(affected)))
	}
	if !p.Since.IsZero() {
		facts = append(facts, "since "+p.Since.Local().Format("2006-01-02 15:04:05 MST"))
	}
	if p.Severity != problem.Critical || len(facts) == 0 {
		return ""
	}
	return " (" + strings.Join(facts, ", ") + ")"
}

// Recovery returns the statement that a problem is over. It needs only the names in p, and the line that announced it.
func Recovery(p problem.Problem, openingLine string) Statement {
	s := Statement{Subject: cmp.Or(p.ServiceName, p.Subject()), Server: p.Server}
	switch {
	case p.Name == problem.ServerDown:
		s.Effect = "up again"
	case p.Name == problem.ServiceAffected:
		s.Effect = "serves its clients again"
	case p.Name == problem.Isolated:
		s.Effect = "reaches servers again"
	case p.Name == problem.AlertFiring:
		s.Effect = "is no longer firing"
	case p.Name.Kind().IsFinding:
		return Statement{Subject: string(p.Name), Effect: "no longer found"}
	case p.ServiceName != "":
		s.Effect = "no longer affected by " + string(p.Name)
	default:
		return Statement{Subject: string(p.Name), Effect: "has cleared. The alert was: " + openingLine}
	}
	return s
}

// Dismissal is like [Recovery] for a problem that a policy has silenced.
func Dismissal(p problem.Problem) Statement {
	s := Recovery(p, "")
	s.Effect = "may still have " + string(p.Name) + ", which was silenced"
	if s.Subject == string(p.Name) {
		s.Effect = "silenced, and may persist"
	}
	return s
}
