package notify

import (
	"cmp"
	"slices"
	"strings"

	"luavs/checks"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/outlook"
)

// A line is one thing that happened, with all that it happened to.
type line struct {
	name   model.ProblemName
	what   string
	whom   []string
	detail []string // further lines, such as what to do
}

// beginning returns the line for a new problem.
func beginning(p model.Problem) line {
	l := line{name: p.Name, whom: []string{p.Subject()}, what: checks.Printable(p.Statement(), maxSummary)}
	switch {
	case p.Name == model.ProblemServerDown:
	case p.Name == model.ProblemServiceAffected:
		l.what = p.Effect
	case p.Name == model.ProblemIsolated:
		l.whom, l.what = []string{"No server"}, "responds to this director; LuaVS takes none out for now"
	case p.Name.Kind().IsFinding:
		l.whom, l.what = []string{outlook.AffectedText(p.Services) + ":"}, string(p.Name)
		l.detail = []string{p.Text(), outlook.Remedy(p)}
	default:
		l.detail = []string{"(" + string(p.Name) + ") " + p.Advice}
	}
	return l
}

// summaryOf returns a problem in one line, for its alert.
func summaryOf(p model.Problem) string {
	text := beginning(p).text()
	if p.Name.Kind().IsFinding {
		text = outlook.AffectedText(p.Services) + ": " + p.Text() + " " + outlook.Remedy(p)
	}
	return checks.Printable(text, maxSummary)
}

// end returns the line for a problem that is over.
func end(a alert) line {
	name := model.ProblemName(a.Name)
	subject := model.Problem{ServiceName: a.Service, Server: a.Server}.Subject()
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
	return line{name: name, whom: []string{string(name)}, what: "is over; it was: " + a.Summary}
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

// plurals has the verbs with which a line can begin, for several subjects.
var plurals = map[string]string{"has": "have", "is": "are", "sends": "send", "serves": "serve"}

func (l line) text() string {
	what := l.what
	verb, rest, _ := strings.Cut(what, " ")
	if plural, ok := plurals[verb]; ok && len(l.whom) > 1 {
		what = strings.Replace(plural+" "+rest, " its ", " their ", 1)
	}
	return journal.List(l.whom, len(l.whom)) + " " + what
}

// rank orders the kinds of problems in a message: what clients feel comes first, then its likely causes.
func rank(name model.ProblemName) int {
	kind := name.Kind()
	return slices.Index([]bool{
		name == model.ProblemIsolated, kind.Severity == model.Critical && !kind.IsFinding, kind.IsFinding, name == model.ProblemServerDown, true,
	}, true)
}

// lines have one line for each thing that happened. Beyond maxLines, each kind of problem gets one more.
type lines []line

func (all *lines) add(l line) {
	find := func() int {
		return slices.IndexFunc(*all, func(o line) bool { return o.name == l.name && o.what == l.what })
	}
	if len(*all) >= maxLines && find() < 0 && !l.name.Kind().IsFinding {
		l.what = "affected by " + string(l.name) + ", for other reasons"
		if l.name == model.ProblemServerDown {
			l.what = "down, for other reasons"
		}
	}
	if at := find(); at >= 0 {
		(*all)[at].whom = append((*all)[at].whom, l.whom...)
		return
	}
	*all = append(*all, l)
}

// texts returns the lines by rank. What to do about a kind of problem is said once.
func (all lines) texts(prefix string) (texts []string) {
	sorted := slices.SortedStableFunc(slices.Values(all), func(a, b line) int { return cmp.Compare(rank(a.name), rank(b.name)) })
	explained := map[model.ProblemName]bool{}
	for _, l := range sorted {
		texts = append(texts, prefix+l.text())
		if explained[l.name] {
			continue
		}
		explained[l.name] = true
		for _, detail := range l.detail {
			texts = append(texts, "  "+detail)
		}
	}
	return texts
}
