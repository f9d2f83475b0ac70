package passive

import (
	"slices"

	"luavs/engine/model"
	"luavs/engine/model/reason"
)

// A Candidate is a server that the policy has chosen to get clients.
type Candidate struct {
	Weight int
	IsUp   bool

	// Verdict is zero unless the server is suspect. See [Set.Verdict].
	Verdict model.Suspension
}

// Limits bound how many servers of a service may be suspended at the same time.
type Limits struct {
	// Percent is the largest share of the servers. More than half are never suspended, whatever it says.
	Percent float64

	// Floor is what must remain in rotation.
	Floor model.Floor

	// Room is the number of servers that the service's max_change setting still allows to leave.
	Room int
}

// Select returns the indexes of the candidates that get weight 0. They are the suspects with the oldest verdicts, as
// far as the limits allow. A server that is down does not count towards those that remain. The second result has,
// by index, the limit that spares each other suspect.
func Select(candidates []Candidate, limits Limits) (chosen []int, spared map[int]reason.Reason) {
	var suspects []int
	var servers, weight int
	for i, c := range candidates {
		isSuspect := c.Verdict != model.Suspension{}
		if isSuspect {
			suspects = append(suspects, i)
		}
		if isSuspect || c.IsUp {
			servers++
			weight += c.Weight
		}
	}
	slices.SortStableFunc(suspects, func(a, b int) int {
		return candidates[a].Verdict.Since.Compare(candidates[b].Verdict.Since)
	})

	byPercent := int(float64(servers) * limits.Percent / 100)
	spared = map[int]reason.Reason{}
	for _, i := range suspects {
		remainingWeight := weight - candidates[i].Weight
		switch {
		case len(chosen) >= min(byPercent, servers/2):
			spared[i] = reason.ObserveMax
		case len(chosen) >= servers-limits.Floor.Servers, remainingWeight < limits.Floor.Weight:
			spared[i] = reason.ObserveMinimum
		case len(chosen) >= limits.Room:
			spared[i] = reason.ObserveMaxChange
		default:
			chosen = append(chosen, i)
			weight = remainingWeight
		}
	}
	return chosen, spared
}
