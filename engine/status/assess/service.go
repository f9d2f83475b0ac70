package assess

import (
	"fmt"
	"slices"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

// A Service is the assessment of one virtual server.
type Service struct {
	Totals

	// Troubles has the servers that are out, first those that are down.
	Troubles []Trouble

	// Gap says whether its clients are served.
	Gap Gap

	// Open has its problems, and those of its real servers.
	Open []problem.Problem
}

// OfService assesses a virtual server of a policy.
func OfService(policy string, s *status.ServiceStatus) Service {
	a := countServers(s)
	a.Gap = a.gapOf(s)
	a.Open = a.serviceProblems(policy, s)
	return a
}

// countServers returns the part of an assessment that describes the servers, without any verdict.
func countServers(s *status.ServiceStatus) Service {
	a := Service{Totals: totalsOf(s)}
	if !s.Leaving && slices.ContainsFunc(s.Servers, isOut) {
		a.Troubles = troubles(s)
	}
	return a
}

// HowManyUp says how many servers are up, to follow the name of the virtual server.
func (a *Service) HowManyUp() string {
	weightless := 0
	for _, t := range a.Troubles {
		if t.State == model.StateUp {
			weightless += t.Count
		}
	}
	if weightless == 0 {
		return "has " + a.UpText()
	}
	return fmt.Sprintf("has %s, %d of them at weight 0", a.UpText(), weightless)
}
