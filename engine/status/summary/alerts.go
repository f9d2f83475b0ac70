package summary

import (
	"luavs/engine/model/problem"
	"luavs/engine/status/assess"
)

// firstAlert returns the first firing alert of a policy that has a severity.
func firstAlert(all []problem.Problem, severity problem.Severity) (problem.Problem, bool) {
	for _, p := range all {
		if p.Name == problem.AlertFiring && p.Severity == severity {
			return p, true
		}
	}
	return problem.Problem{}, false
}

func alertVerdict(c assess.Condition, alert problem.Problem) verdict {
	return directorVerdict(c, "Alert "+alert.Subject()+" "+alert.Effect, alert.Evidence)
}
