package model

import "slices"

// A Silence has the names of the problems and hints that an operator does not want reported for a virtual server.
type Silence []ProblemName

// Covers reports whether a problem is not to be reported.
func (s Silence) Covers(p Problem) bool { return slices.Contains(s, p.Name) }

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
