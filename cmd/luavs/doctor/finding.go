package doctor

import (
	"cmp"
	"slices"
	"strings"

	"luavs/engine/model/problem"
	"luavs/engine/status"
)

// The rules examine each virtual server separately. The report lists each cause once, worst first, without the guesses
// that a more direct problem explains, and without silenced hints.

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

// A directness says how directly a finding names a cause.
type directness int

const (
	symptom directness = iota + 1 // clients fail
	guess                         // a server treats a probe otherwise than expected; it may treat clients differently
	cause
)

func directnessOf(f Finding) directness { return kinds[f.Name].directness }

// FromTraffic returns those of the daemon's findings that need more than one reading of the kernel's counters.
func FromTraffic(findings []Finding) []Finding {
	return slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool { return directnessOf(f) != symptom && f.Name != NoServer })
}

// WithoutGuesses removes the findings of each virtual server that a more direct problem explains, so that nobody
// changes a server that is set up correctly.
func WithoutGuesses(findings []Finding) (kept []Finding) {
	var ofHost directness
	ofService := map[string]directness{}
	for _, f := range findings {
		if !f.IsProblem() {
			continue
		}
		if len(f.Services) == 0 {
			ofHost = max(ofHost, directnessOf(f))
		}
		for _, name := range f.Services {
			ofService[name] = max(ofService[name], directnessOf(f))
		}
	}
	for _, f := range findings {
		isExplained := func(service string) bool { return max(ofHost, ofService[service]) > directnessOf(f) }
		isOfHost := len(f.Services) == 0
		f.Services = slices.DeleteFunc(slices.Clone(f.Services), isExplained)
		if isOfHost || len(f.Services) > 0 {
			kept = append(kept, f)
		}
	}
	return kept
}

// firstSuspects are the findings that keep all clients from reaching IPVS, in the order in which a packet meets them.
var firstSuspects = []Name{
	ModuleMissing, InterfaceDown, IPv6Disabled, VIPMissing, VIPTentative, VIPUnanswered, MarkNotSet, MarkNotLocal, ServiceMissing,
}

// SortByLikelihood puts the likeliest cause of failing clients first within each severity.
func SortByLikelihood(findings []Finding) {
	rank := func(f Finding) int {
		if i := slices.Index(firstSuspects, f.Name); i >= 0 {
			return i
		}
		if f.Name == NotPersistent { // It stops nobody before the next boot.
			return len(firstSuspects) + 1
		}
		return len(firstSuspects)
	}
	slices.SortStableFunc(findings, func(a, b Finding) int { return cmp.Or(compareSeverities(a, b), rank(a)-rank(b)) })
}

func isSilenced(f Finding, s problem.Silence) bool {
	return slices.Contains(s, problem.Name(f.Name))
}

// Silence removes the hints with some names from findings. It keeps problems, which only a virtual server can silence.
func Silence(findings []Finding, silenced []Name) []Finding {
	return slices.DeleteFunc(findings, func(f Finding) bool {
		isHintOfDaemon := f.Severity == Hint || f.Confidence == Unanswered
		return isHintOfDaemon && slices.Contains(silenced, f.Name)
	})
}
