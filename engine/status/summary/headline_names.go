package summary

import (
	"slices"
	"strings"

	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// maxSubjectWidth limits the names of one clause of a headline, in bytes. More are only counted.
const maxSubjectWidth = 40

// A clause is some subjects, and what is true of each, such as "is down".
type clause struct {
	subjects []string
	summary  string
}

// clauses are in the order in which their summaries were first added.
type clauses []clause

func (all *clauses) add(subject, summary string) {
	at := slices.IndexFunc(*all, func(c clause) bool { return c.summary == summary })
	if at < 0 {
		at = len(*all)
		*all = append(*all, clause{summary: summary})
	}
	(*all)[at].subjects = append((*all)[at].subjects, subject)
}

// texts returns a text such as "web1 and web2 are down" for each clause. The noun is for counting subjects.
func (all clauses) texts(noun string) (texts []string) {
	for _, c := range all {
		names := phrase.Distinct(c.subjects)
		subject := phrase.JoinWithAnd(names)
		if len(names) > 1 && len(subject) > maxSubjectWidth {
			subject = textfmt.Count(len(names), noun)
		}
		texts = append(texts, subject+" "+phrase.Agree(c.summary, len(names)))
	}
	return texts
}

// troubleTitles names the servers that do not simply work, the worst first, and then the virtual servers that have a
// problem which no line shows.
func troubleTitles(rows []ServiceSummary, d phrase.Domain) []string {
	var servers, services clauses
	open := slices.DeleteFunc(slices.Clone(rows), isClosed) // All servers of the others are out.
	for _, c := range assess.Conditions {
		for _, r := range open {
			for _, l := range r.Lines {
				if l.Condition == c && l.summary != "" {
					servers.add(d.Trim(l.Name)+whereText(l, open), l.summary)
				}
			}
		}
	}
	for _, r := range rows {
		hasOwnProblem := slices.ContainsFunc(r.Problems, func(g ProblemGroup) bool { return !g.InLines })
		if hasOwnProblem {
			services.add(r.Name, r.closure.otherSummary)
		}
	}
	return append(servers.texts("server"), services.texts("virtual server")...)
}

// whereText names the virtual servers in which a server has its state, if it has another state elsewhere.
func whereText(line ServerLine, rows []ServiceSummary) string {
	var services []string
	isMixed := false
	for _, r := range rows {
		for _, other := range r.Lines {
			switch {
			case other.Name != line.Name:
			case other.summary == line.summary:
				services = append(services, r.Name)
			default:
				isMixed = true
			}
		}
	}
	if !isMixed {
		return ""
	}
	return " (" + strings.Join(phrase.Distinct(services), ", ") + ")"
}
