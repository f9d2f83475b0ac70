package outlook

import (
	"luavs/engine/model"
	"luavs/engine/status"
)

// lastingSuspicion is the effect of a suspicion that regular checks have not confirmed in time.
const lastingSuspicion = "suspect for over a minute, but not down"

// SuspectProblem names the servers that stay suspect although their checks do not take them down; "" if
// there are none.
//
// Deprecated: Look for [model.ProblemServerSuspect] among the Problems of [RowOf].
func SuspectProblem(s *status.ServiceStatus) string {
	isLasting := map[string]bool{}
	for _, srv := range s.Servers {
		isLasting[srv.Addr] = srv.Suspect != nil && srv.Suspect.Lasting
	}
	for _, g := range RowOf("", s).Problems {
		if g.Name == model.ProblemServerSuspect && isLasting[g.Addr] {
			return g.Line()
		}
	}
	return ""
}
