package summary

import (
	"cmp"
	"slices"
	"strings"

	"luavs/engine/model/problem"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// maxEvidence limits the evidence of an entry, in bytes.
const maxEvidence = 500

// An entry is what a [Digest] says about one subject, or about several alike. See [Statement] for its fields.
type entry struct {
	subjects      []string
	effect, facts string
	isSentence    bool
	evidence      string
	briefEvidence string   // replaces evidence that has host names
	explained     []string // see [model.RowSummary.Explained]
	policyReason  string
	groups        []phrase.ServerGroup
	advice        []string

	// isAboutServers is true if the subjects have no news of their own, so that the effect only describes them.
	isAboutServers bool
}

// addServer adds a statement about a real server to the group with its state and reason.
func (e *entry) addServer(s Statement) {
	if s.problem == problem.ServerDown && slices.Contains(e.explained, s.Evidence) {
		return
	}
	next := phrase.ServerGroup{State: s.Effect, Reason: textfmt.Printable(s.Evidence, phrase.MaxGroupReason)}
	isSame := func(g phrase.ServerGroup) bool { return g.State == next.State && g.Reason == next.Reason }
	overflows := len(e.groups) >= assess.MaxTroubles && !slices.ContainsFunc(e.groups, isSame)
	if overflows && next.Reason != "" {
		next.Reason = phrase.OtherCauses
	}
	if !slices.ContainsFunc(e.groups, isSame) {
		e.groups = append(e.groups, next)
		e.advice = slices.Concat(e.advice, s.Advice)
	}
	g := &e.groups[slices.IndexFunc(e.groups, isSame)]
	g.Count++
	g.Names = append(g.Names, s.Server)
}

func (e entry) text(level phrase.Detail) string { return e.textWithin(level, maxDigestLine) }

// textWithin returns the entry as a sentence, with as many of its subjects as fit.
func (e entry) textWithin(level phrase.Detail, room int) string {
	predicate := e.predicate(level, len(e.subjects))
	if e.isSentence {
		return strings.TrimSpace(predicate)
	}
	return phrase.ListWithin(e.subjects, room-len(e.effect)) + predicate
}

// predicate returns what follows so many subjects.
func (e entry) predicate(level phrase.Detail, subjects int) (text string) {
	if e.effect != "" {
		text = " " + phrase.Agree(e.effect, subjects)
	}
	if level == phrase.WithHosts {
		text += e.facts
	}
	causes := e.causes(level)
	isComplete := level == phrase.WithEffects && e.effect != ""
	if isComplete || len(causes) == 0 {
		return text
	}
	return text + ": " + strings.Join(causes, "; ")
}

// causes returns the evidence, the groups of servers and the reason of the policy.
func (e entry) causes(level phrase.Detail) (all []string) {
	evidence := e.evidence
	if level < phrase.WithHosts {
		evidence = cmp.Or(e.briefEvidence, evidence)
	}
	if evidence != "" {
		all = append(all, evidence)
	}
	for _, g := range e.groups {
		all = append(all, g.Text(level))
	}
	if e.policyReason != "" {
		all = append(all, phrase.PolicyText(e.policyReason))
	}
	return all
}

// merge combines the entries that differ only in their subjects at a level of detail.
func merge(entries []entry, level phrase.Detail) (merged []entry) {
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
