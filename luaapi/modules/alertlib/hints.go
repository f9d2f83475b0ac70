package alertlib

import (
	"fmt"

	"luavs/engine/ha/leadership"
	"luavs/internal/textfmt"
)

// maxNamed limits the alerts that a hint lists.
const maxNamed = 10

// Hints says why the alerts may be wrong about traffic on this director as it runs now. The vrrp and the share may be in
// other policy files, so loading one file cannot tell. Hints does not block.
func (s *Set) Hints() (hints []string) {
	masters := s.env.Elections().Masters()
	if s.IsEmpty() || len(masters) == 0 {
		return nil
	}
	if !s.env.Candidate.Group.IsDeclared() {
		const text = "without share, a failover can resolve an alert on traffic falsely or never (%s); declare share on all directors"
		hints = append(hints, fmt.Sprintf(text, s.names()))
	}
	first := masters[0]
	for _, other := range masters[1:] {
		if areOnDifferentDirectors(first, other) {
			const text = "alerts run on the master of %s, which sees no traffic of %s while that has another master (%s); " +
				"if they need that traffic, give both the same group"
			hints = append(hints, fmt.Sprintf(text, first.Election, other.Election, s.names()))
		}
	}
	return hints
}

// areOnDifferentDirectors reports whether this director is master of one vrrp, and hears the master of the other. Two
// remote masters cannot be compared, because a director has another address on each network.
func areOnDifferentDirectors(a, b leadership.Result) bool {
	areKnown := a.Location != leadership.Unknown && b.Location != leadership.Unknown
	return areKnown && a.Location != b.Location
}

func (s *Set) names() string {
	var names []string
	for _, a := range s.declared {
		names = append(names, a.String())
	}
	return textfmt.ShortList(names, maxNamed, ", ")
}
