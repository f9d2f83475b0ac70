package doctor

import (
	"cmp"
	"slices"
)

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
