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

// A line is one statement in a message, such as "web1, web2 down: connection refused". It is kept in parts so that
// lines with the same predicate can be merged.
type line struct {
	name model.ProblemName

	// subjects is empty if predicate is a whole sentence.
	subjects  []string
	predicate string

	// facts follow the predicate and apply to this line's subject alone, as its address does.
	facts string

	// detail has further lines of text, such as advice.
	detail []string

	// isBrief is true for the subject of a mail. Its end may be cut off, so long names must leave room for the
	// predicate.
	isBrief bool

	// If the line is about a real server, server is its problem and state is the predicate without the evidence.
	// [mergeByMachine] uses them.
	server *model.Problem
	state  string
}

// pluralVerbs has the plural of each verb with which a predicate can begin.
var pluralVerbs = map[string]string{
	"belongs": "belong", "checks": "check", "differs": "differ", "does": "do", "gets": "get", "has": "have",
	"ignores": "ignore", "is": "are", "keeps": "keep", "needs": "need", "notices": "notice", "sends": "send",
	"serves": "serve", "was": "were",
}

// pluralOf returns a predicate in the form for several subjects. One that does not begin with a verb stays the same.
// This only adjusts the grammar of a sentence for people; nothing that a notifier decides depends on the words.
func pluralOf(predicate string) string {
	verb, rest, _ := strings.Cut(predicate, " ")
	plural, isVerb := pluralVerbs[verb]
	if !isVerb {
		return predicate
	}
	return strings.Replace(plural+" "+rest, " its ", " their ", 1)
}

// text returns the line as a sentence, without its detail.
func (l line) text() string {
	if len(l.subjects) == 0 {
		return l.predicate
	}
	predicate := l.predicate
	if len(l.subjects) > 1 {
		predicate = pluralOf(predicate)
	}
	names := journal.List(l.subjects, len(l.subjects))
	if l.isBrief && len(names) > maxBriefNames {
		names = journal.List(l.subjects[:1], len(l.subjects))
	}
	return names + " " + predicate + l.facts
}

// mergeByMachine replaces the lines that say the same about one machine in several virtual servers by a single line.
func mergeByMachine(lines []line) (merged []line) {
	serversByState := map[string][]model.Problem{}
	for _, l := range lines {
		if l.server != nil {
			serversByState[l.state] = append(serversByState[l.state], *l.server)
		}
	}
	// The machines are indexed by state, and then by the address of a real server.
	machines := map[string]map[string]*outlook.Machine{}
	for state, servers := range serversByState {
		machines[state] = outlook.FailedMachines(servers)
	}

	hasLine := map[*outlook.Machine]bool{}
	for _, l := range lines {
		var machine *outlook.Machine
		if l.server != nil {
			machine = machines[l.state][l.server.Addr]
		}
		if machine == nil {
			merged = append(merged, l)
		} else if !hasLine[machine] {
			hasLine[machine] = true
			merged = append(merged, l.forMachine(machine))
		}
	}
	return merged
}

// forMachine turns a line about a real server into one about its whole machine.
func (l line) forMachine(machine *outlook.Machine) line {
	predicate := l.state + " in " + journal.List(machine.Services, len(machine.Services))
	if machine.Reason != "" {
		predicate += ": " + machine.Reason
	}
	return line{
		name:      l.name,
		subjects:  []string{machine.Name},
		predicate: checks.Printable(predicate, maxSummary),
		detail:    l.detail,
	}
}

// A group is the lines that say the same about different subjects.
type group []line

// groupsOf groups lines by their predicates. Once there are maxLines groups, further lines lose their individual
// reasons and share one group for each kind of problem, so that a message stays short.
func groupsOf(lines []line) (groups []group) {
	indexOf := func(l line) int {
		return slices.IndexFunc(groups, func(g group) bool {
			return g[0].name == l.name && g[0].predicate == l.predicate
		})
	}
	for _, l := range lines {
		overflows := len(groups) >= maxLines && indexOf(l) < 0
		hasReason := len(l.subjects) > 0 && !l.name.Kind().IsFinding
		if overflows && hasReason {
			l.predicate = overflowPredicate(l.name)
		}
		if i := indexOf(l); i >= 0 {
			groups[i] = append(groups[i], l)
		} else {
			groups = append(groups, group{l})
		}
	}
	return groups
}

func overflowPredicate(name model.ProblemName) string {
	if name == model.ProblemServerDown {
		return "down, for other reasons"
	}
	return "affected by " + string(name) + ", for other reasons"
}

// texts returns one sentence about all subjects, followed by one for each subject that has facts of its own.
func (g group) texts() []string {
	if len(g) == 1 {
		return []string{g[0].text()}
	}
	combined := line{predicate: g[0].predicate, isBrief: g[0].isBrief}
	var individual []string
	for _, l := range g {
		combined.subjects = append(combined.subjects, l.subjects...)
		if l.facts != "" {
			individual = append(individual, indent+l.text())
		}
	}
	if len(individual) > maxLines {
		omitted := len(individual) - maxLines
		individual = append(individual[:maxLines], indent+check.AndMore(omitted))
	}
	return append([]string{combined.text()}, individual...)
}

const indent = "  "

// paragraph merges and sorts lines, and returns their texts. Each statement begins with prefix. The detail, such as
// advice, is given only once for each kind of problem.
func paragraph(prefix string, all []line) (texts []string) {
	groups := groupsOf(mergeByMachine(all))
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

// These ranks order the problems in a message: what clients notice comes first, followed by its likely causes.
const (
	rankIsolated = iota
	rankOutage
	rankFinding
	rankServerDown
	rankOther
)

func rank(name model.ProblemName) int {
	switch name {
	case model.ProblemIsolated:
		return rankIsolated
	case model.ProblemServerDown:
		return rankServerDown
	}
	kind := name.Kind()
	if kind.IsFinding {
		return rankFinding
	}
	if kind.Severity == model.Critical {
		return rankOutage
	}
	return rankOther
}
