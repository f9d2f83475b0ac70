package doctor

import (
	"cmp"
	"slices"
	"strings"

	"luavs/engine/status"
)

// Severity says how sure it is that clients suffer.
type Severity = status.Severity

// The severities.
const (
	Problem    Severity = status.SeverityProblem // clients are affected
	Hint       Severity = status.SeverityHint    // it may be intended, or does no harm yet
	Unexamined Severity = "unexamined"           // a fact could not be read

	// possible is for a fault that would stop a client, unless the network makes up for it in a way that LuaVS cannot see.
	// [ruleContext.report] turns it into a problem or a hint.
	possible Severity = "possible"
)

// Confidence says what supports a finding of an inferred kind.
type Confidence = status.Confidence

// The confidences.
const (
	Unconfirmed Confidence = "unconfirmed"  // nothing does, so it is a hint
	Lost        Confidence = "lost"         // what is missing has worked before
	ClientsFail Confidence = "clients-fail" // the traffic or the operator says so
	Unanswered  Confidence = "unanswered"   // no host answers the doctor for a VIP
	Blocked     Confidence = "blocked"      // the route is not just missing: another one rejects the packets
)

func confidenceIf(confirmed bool, c Confidence) Confidence {
	if confirmed {
		return c
	}
	return Unconfirmed
}

var worstFirst = []Severity{Problem, Hint, Unexamined}

// A Finding is one cause of trouble.
type Finding = status.Finding

// Merge joins findings that differ only in their virtual servers, and sorts the result, worst first.
func Merge(findings []Finding) []Finding {
	var merged []Finding
	for _, f := range slices.SortedFunc(slices.Values(findings), compareCauses) {
		last := len(merged) - 1
		if last >= 0 && compareCauses(merged[last], f) == 0 {
			merged[last].Services = append(merged[last].Services, f.Services...)
			continue
		}
		f.Services = slices.Clone(f.Services)
		merged = append(merged, f)
	}
	for i, f := range merged {
		slices.Sort(f.Services)
		merged[i].Services = slices.Compact(f.Services)
	}
	return merged
}

// withoutRepeatedHints removes the hints of one virtual server that it also has as problems. A cause that its
// servers share can be certain for only some of them.
func withoutRepeatedHints(findings []Finding) []Finding {
	problems := slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool { return !f.IsProblem() })
	slices.SortFunc(problems, compareCauses)
	return slices.DeleteFunc(findings, func(f Finding) bool {
		if f.Severity != Hint {
			return false
		}
		f.Severity = Problem
		_, repeated := slices.BinarySearchFunc(problems, f, compareCauses)
		return repeated
	})
}

func compareCauses(a, b Finding) int {
	return cmp.Or(
		compareSeverities(a, b),
		cmp.Compare(a.Name, b.Name),
		suspectedFirst(a, b),
		strings.Compare(a.Evidence, b.Evidence),
		strings.Compare(a.Effect, b.Effect),
		strings.Compare(a.FixOn, b.FixOn),
		slices.Compare(a.Fix, b.Fix),
		strings.Compare(a.Advice, b.Advice),
	)
}

func compareSeverities(a, b Finding) int {
	return slices.Index(worstFirst, a.Severity) - slices.Index(worstFirst, b.Severity)
}

func suspectedFirst(a, b Finding) int {
	switch {
	case a.Suspected == b.Suspected:
		return 0
	case a.Suspected:
		return -1
	}
	return 1
}
