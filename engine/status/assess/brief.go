package assess

import (
	"strings"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/phrase"
)

// Brief returns what messages repeat of the row of a virtual server, whose status must have its open problems.
func Brief(s *status.ServiceStatus) model.RowSummary {
	a := countServers(s)
	summary := model.RowSummary{Summary: a.HowManyUp(), Reason: s.Reason, Primary: servingPrimary(s.View)}
	_, isAffected := FirstNamed(s.Open, problem.ServiceAffected)
	if !isAffected || s.Closure != nil || isRefusedByKernel(s) || hasProxyOutage(s) {
		return summary
	}
	summary.BriefOutage = strings.Join(a.outageCauses(s, phrase.WithCauses), "; ")
	for _, t := range a.mainTroubles() {
		if t.State == model.StateDown {
			summary.Explained = append(summary.Explained, t.Reason)
		}
	}
	return summary
}

// servingPrimary returns the name of the only primary, or "" if that has failed or gets no clients.
func servingPrimary(v *model.ServiceView) string {
	if v == nil || len(v.Primaries) != 1 {
		return ""
	}
	primary, a := v.Server(v.Primaries[0]), v.Assess(v.Primaries[0])
	if primary == nil || a.Failed || !a.Serving {
		return ""
	}
	return primary.Name
}
