package model

import (
	"slices"

	"luavs/ipvs"
)

// A Silence has the names of the problems and hints that an operator does not want reported for a virtual server.
type Silence []ProblemName

// Covers reports whether a problem is not to be reported.
func (s Silence) Covers(p Problem) bool { return slices.Contains(s, p.Name) }

// Silences has the [Silence] of each virtual server that has one, by its name and by its key.
type Silences map[string]Silence

// Add adds that of a virtual server.
func (all Silences) Add(name string, key ipvs.ServiceKey, s Silence) {
	if len(s) > 0 {
		all[name], all[key.String()] = s, s
	}
}

// Covers reports whether a virtual server that had a problem silences it.
func (all Silences) Covers(p Problem) bool {
	covers := func(service string) bool { return all[service].Covers(p) }
	return covers(p.Service) || slices.ContainsFunc(p.Services, covers)
}

// SilenceableNames returns the names that a [Silence] may have: those of findings, and of the problems of a virtual
// server and its real servers. An outage is not among them, because it also decides whether the director is eligible.
func SilenceableNames() []ProblemName {
	all := FindingNames()
	for _, kind := range problemKinds {
		if kind.Name == ProblemIsolated { // the first of those that are not about a virtual server
			break
		}
		if kind.Name != ProblemServiceAffected {
			all = append(all, kind.Name)
		}
	}
	return all
}
