package notify

import (
	"cmp"
	"slices"
	"strings"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/outlook"
)

// A line is one thing that happened, with all that it happened to.
type line struct {
	name   model.ProblemName
	what   string
	whom   []string // empty if what is a whole sentence
	facts  string   // that apply to its subject alone, such as the address; they follow what
	detail []string // further lines, such as what to do

	isBrief bool // long names must leave room for what, since the end of the text may be cut off

	// If the subject is a real server, server has it with the evidence, and state is what without the evidence.
	server *model.Problem
	state  string
}

// plurals has the verbs with which a line can begin, for several subjects.
var plurals = map[string]string{
	"has": "have", "is": "are", "was": "were", "does": "do", "sends": "send", "serves": "serve", "needs": "need", "keeps": "keep",
	"differs": "differ", "belongs": "belong", "ignores": "ignore", "gets": "get", "checks": "check", "notices": "notice",
}

func (l line) text() string {
	if len(l.whom) == 0 {
		return l.what
	}
	what := l.what
	verb, rest, _ := strings.Cut(what, " ")
	if plural, ok := plurals[verb]; ok && len(l.whom) > 1 {
		what = strings.Replace(plural+" "+rest, " its ", " their ", 1)
	}
	names := journal.List(l.whom, len(l.whom))
	if l.isBrief && len(names) > maxBriefNames {
		names = journal.List(l.whom[:1], len(l.whom))
	}
	return names + " " + what + l.facts
}

// byMachine replaces the lines that say the same about one machine in several virtual servers by a single line.
func byMachine(all []line) (merged []line) {
	servers := map[string][]model.Problem{}
	for _, l := range all {
		if l.server != nil {
			servers[l.state] = append(servers[l.state], *l.server)
		}
	}
	machines := map[string]map[string]*outlook.Machine{} // by state and address
	for state, problems := range servers {
		machines[state] = outlook.FailedMachines(problems)
	}
	named := map[*outlook.Machine]bool{}
	for _, l := range all {
		var m *outlook.Machine
		if l.server != nil {
			m = machines[l.state][l.server.Addr]
		}
		switch {
		case m == nil:
			merged = append(merged, l)
		case !named[m]:
			named[m] = true
			merged = append(merged, l.about(m))
		}
	}
	return merged
}

// about returns a line about a real server for its whole machine.
func (l line) about(m *outlook.Machine) line {
	what := l.state + " in " + journal.List(m.Services, len(m.Services))
	if m.Reason != "" {
		what += ": " + m.Reason
	}
	return line{name: l.name, whom: []string{m.Name}, what: checks.Printable(what, maxSummary), detail: l.detail}
}

// A group is the lines that say the same about different subjects.
type group []line

// groupsOf returns one group for each thing that happened. Beyond maxLines, each kind of problem gets one more.
func groupsOf(all []line) (groups []group) {
	find := func(l line) int {
		return slices.IndexFunc(groups, func(g group) bool { return g[0].name == l.name && g[0].what == l.what })
	}
	for _, l := range all {
		keepsWords := len(l.whom) == 0 || l.name.Kind().IsFinding
		if len(groups) >= maxLines && find(l) < 0 && !keepsWords {
			l.what = "affected by " + string(l.name) + ", for other reasons"
			if l.name == model.ProblemServerDown {
				l.what = "down, for other reasons"
			}
		}
		if at := find(l); at >= 0 {
			groups[at] = append(groups[at], l)
		} else {
			groups = append(groups, group{l})
		}
	}
	return groups
}

// texts returns one sentence about all subjects, followed by one for each subject that has facts of its own.
func (g group) texts() []string {
	if len(g) == 1 {
		return []string{g[0].text()}
	}
	together := line{what: g[0].what, isBrief: g[0].isBrief}
	var apart []string
	for _, l := range g {
		together.whom = append(together.whom, l.whom...)
		if l.facts != "" {
			apart = append(apart, indent+l.text())
		}
	}
	if len(apart) > maxLines {
		apart = append(apart[:maxLines], indent+check.AndMore(len(apart)-maxLines))
	}
	return append([]string{together.text()}, apart...)
}

const indent = "  "

// paragraph returns the texts of lines by rank. What to do about a kind of problem is said once.
func paragraph(prefix string, all []line) (texts []string) {
	groups := groupsOf(byMachine(all))
	slices.SortStableFunc(groups, func(a, b group) int { return cmp.Compare(rank(a[0].name), rank(b[0].name)) })
	explained := map[model.ProblemName]bool{}
	for _, g := range groups {
		sentences := g.texts()
		sentences[0] = prefix + sentences[0]
		texts = append(texts, sentences...)
		if explained[g[0].name] {
			continue
		}
		explained[g[0].name] = true
		for _, detail := range g[0].detail {
			texts = append(texts, indent+detail)
		}
	}
	return texts
}

// rank orders the kinds of problems in a message: what clients feel comes first, then its likely causes.
func rank(name model.ProblemName) int {
	kind := name.Kind()
	return slices.Index([]bool{
		name == model.ProblemIsolated, kind.Severity == model.Critical && !kind.IsFinding, kind.IsFinding, name == model.ProblemServerDown, true,
	}, true)
}
