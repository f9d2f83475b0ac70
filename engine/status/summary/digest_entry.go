package summary

import (
	"cmp"
	"slices"
	"strings"

	"luavs/checks"
	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
)

// A detail is how much a text says. Each level includes the ones before it.
type detail int

const (
	withEffects detail = iota
	withCauses
	withAges
	withHosts
)

const (
	// maxEvidence limits the evidence of an entry, and maxGroupReason the reason of each of its groups, in bytes.
	maxEvidence    = 500
	maxGroupReason = 300

	// maxFullNames is the length in bytes beyond which a list of host names leaves out their common domain.
	maxFullNames = 100
)

// A serverGroup is the servers of one virtual server that are in one state for one reason.
type serverGroup struct {
	state, reason string
	age           string   // follows the state; empty in a message, which is read later
	names         []string // the first ones
	count         int
}

// text returns a phrase such as "2 servers down: connection refused (web1, web2)".
func (g serverGroup) text(level detail) string {
	text := textfmt.Count(g.count, "server") + " " + agree(g.state, g.count)
	if level >= withAges {
		text += g.age
	}
	if level >= withCauses && g.reason != "" {
		text += ": " + g.reason
	}
	if level == withHosts {
		text += " (" + g.list() + ")"
	}
	return text
}

// list names the first servers, and counts the rest.
func (g serverGroup) list() string {
	var common domainFinder
	if full := common.domain.List(g.names, g.count); len(full) <= maxFullNames {
		return full
	}
	for _, name := range g.names {
		common.addName(name)
	}
	return common.domain.List(g.names, g.count)
}

// An entry is what a [Digest] says about one subject, or about several alike. See [Statement] for its fields.
type entry struct {
	subjects      []string
	effect, facts string
	isSentence    bool
	evidence      string
	briefEvidence string   // replaces evidence that has host names
	explained     []string // see [model.RowSummary.Explained]
	policyReason  string
	groups        []serverGroup
	advice        []string

	// isAboutServers is true if the subjects have no news of their own, so that the effect only describes them.
	isAboutServers bool
}

// addServer adds a statement about a real server to the group with its state and reason.
func (e *entry) addServer(s Statement) {
	if s.problem == problem.ServerDown && slices.Contains(e.explained, s.Evidence) {
		return
	}
	next := serverGroup{state: s.Effect, reason: checks.Printable(s.Evidence, maxGroupReason)}
	isSame := func(g serverGroup) bool { return g.state == next.state && g.reason == next.reason }
	overflows := len(e.groups) >= maxTroubles && !slices.ContainsFunc(e.groups, isSame)
	if overflows && next.reason != "" {
		next.reason = otherCauses
	}
	if !slices.ContainsFunc(e.groups, isSame) {
		e.groups = append(e.groups, next)
		e.advice = slices.Concat(e.advice, s.Advice)
	}
	g := &e.groups[slices.IndexFunc(e.groups, isSame)]
	g.count++
	g.names = append(g.names, s.Server)
}

func (e entry) text(level detail) string { return e.textWithin(level, maxDigestLine) }

// textWithin returns the entry as a sentence, with as many of its subjects as fit.
func (e entry) textWithin(level detail, room int) string {
	predicate := e.predicate(level, len(e.subjects))
	if e.isSentence {
		return strings.TrimSpace(predicate)
	}
	return ListWithin(e.subjects, room-len(e.effect)) + predicate
}

// predicate returns what follows so many subjects.
func (e entry) predicate(level detail, subjects int) (text string) {
	if e.effect != "" {
		text = " " + agree(e.effect, subjects)
	}
	if level == withHosts {
		text += e.facts
	}
	causes := e.causes(level)
	isComplete := level == withEffects && e.effect != ""
	if isComplete || len(causes) == 0 {
		return text
	}
	return text + ": " + strings.Join(causes, "; ")
}

// causes returns the evidence, the groups of servers and the reason of the policy.
func (e entry) causes(level detail) (all []string) {
	evidence := e.evidence
	if level < withHosts {
		evidence = cmp.Or(e.briefEvidence, evidence)
	}
	if evidence != "" {
		all = append(all, evidence)
	}
	for _, g := range e.groups {
		all = append(all, g.text(level))
	}
	if e.policyReason != "" {
		all = append(all, policyText(e.policyReason))
	}
	return all
}

func policyText(reason string) string { return "policy: " + checks.Printable(reason, maxGroupReason) }

// merge combines the entries that differ only in their subjects at a level of detail.
func merge(entries []entry, level detail) (merged []entry) {
	type saying struct{ subject, predicate string }
	isSaid := map[saying]bool{}
	indexOf := map[string]int{}
	for _, e := range entries {
		predicate := e.predicate(level, 1)
		subjects := e.subjects
		if _, isKnown := indexOf[predicate]; !isKnown {
			indexOf[predicate] = len(merged)
			e.subjects = nil
			merged = append(merged, e)
		}
		into := &merged[indexOf[predicate]]
		for _, subject := range subjects {
			if !isSaid[saying{subject, predicate}] {
				isSaid[saying{subject, predicate}] = true
				into.subjects = append(into.subjects, subject)
			}
		}
	}
	return merged
}
