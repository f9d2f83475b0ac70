package outlook

import (
	"slices"

	"luavs/engine/status"
)

// lastingSuspicion is the effect of a suspicion that regular checks have not confirmed in time.
const lastingSuspicion = "suspect for over a minute, but not down"

// SuspectProblem names the servers that stay suspect although their checks do not take them down; "" if
// there are none.
func SuspectProblem(s *status.ServiceStatus) string {
	groups := RowOf("", s).Problems
	if at := slices.IndexFunc(groups, func(g ProblemGroup) bool { return g.Effect == lastingSuspicion }); at >= 0 {
		return groups[at].Line()
	}
	return ""
}
