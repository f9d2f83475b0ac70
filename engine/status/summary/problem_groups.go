package summary

import (
	"cmp"
	"slices"

	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status/phrase"
)

const (
	maxCauses   = 5 // of one kind of problem that are told apart
	maxSubjects = 3 // that a group names
)

// A ProblemGroup is the problems of one kind that have the same evidence. It has the fields of the first, and the
// beginning of the oldest.
type ProblemGroup struct {
	problem.Problem
	Count int    `json:"count"`
	Text  string `json:"text"` // all of them in one sentence

	// InLines is true if the [ServerLine] or [DirectorLine] values of the same view already say it.
	InLines bool `json:"in_lines,omitempty"`

	subjects, servers []string // the first ones

	// isOverflow is true for the group that collects all further causes once there are maxCauses others.
	isOverflow bool
}

// problemGroups are groups in the order of their first problems.
type problemGroups []ProblemGroup

// GroupProblems returns the groups of the problems that are not silenced.
func GroupProblems(all []problem.Problem) []ProblemGroup {
	var groups problemGroups
	groups.add(all)
	return groups
}

func (groups *problemGroups) add(all []problem.Problem) {
	for _, p := range all {
		if !p.Silenced {
			groups.groupFor(p).add(p)
		}
	}
}

// groupFor returns the group of a problem, which may be a new one.
func (groups *problemGroups) groupFor(p problem.Problem) *ProblemGroup {
	causes := 0
	for i := range *groups {
		g := &(*groups)[i]
		if g.Name != p.Name || g.Severity != p.Severity {
			continue
		}
		hasSameCause := g.Effect == p.Effect && g.Evidence == p.Evidence
		if hasSameCause || g.isOverflow {
			return g
		}
		causes++
	}
	isOverflow := causes == maxCauses
	if isOverflow {
		p.Effect, p.Evidence = cmp.Or(p.Name.Kind().Effect, p.Effect), phrase.OtherCauses
		p.Fix, p.FixOn = nil, ""
	}
	*groups = append(*groups, ProblemGroup{Problem: p, isOverflow: isOverflow})
	return &(*groups)[len(*groups)-1]
}

func (g *ProblemGroup) add(p problem.Problem) {
	g.Count++
	if p.Since.Before(g.Since) {
		g.Since = p.Since
	}
	if len(g.subjects) < maxSubjects {
		g.subjects, g.servers = append(g.subjects, p.Subject()), append(g.servers, p.Server)
	}
	if g.Name.Kind().IsFinding {
		g.Text = AffectedText(g.Services) + ": " + g.Problem.Text()
	} else {
		g.Text = history.List(slices.Compact(slices.Clone(g.subjects)), g.Count) + " " + g.Statement()
	}
}

// Line returns the group in one line, for a place that already shows its policy, virtual server or VIP.
func (g ProblemGroup) Line() string { return g.lineWithout("") }

func (g ProblemGroup) lineWithout(d phrase.Domain) string {
	switch {
	case g.Server != "":
		return g.Statement() + " (" + d.List(g.servers, g.Count) + ")"
	case g.Name == problem.RoleMissing:
		return g.Subject() + " " + g.Statement()
	}
	return g.Evidence
}

// IsShownByState reports whether the states of servers and the summary of their row already say all about the group.
func (g ProblemGroup) IsShownByState() bool { return isShownByState(g.Problem) }

// isShownByState is false for an outage with advice of its own, whose cause is not the state of the servers.
func isShownByState(p problem.Problem) bool {
	if p.Name == problem.ServiceAffected {
		return p.Advice == "" || p.Advice == p.Name.Kind().Advice
	}
	return p.Name == problem.ServerDown
}

// worstFirst returns the groups with the critical ones first.
func (groups problemGroups) worstFirst() []ProblemGroup {
	rank := func(g ProblemGroup) int {
		return slices.Index([]problem.Severity{problem.Critical, problem.Warning}, g.Severity)
	}
	return slices.SortedStableFunc(slices.Values(groups), func(a, b ProblemGroup) int { return rank(a) - rank(b) })
}
