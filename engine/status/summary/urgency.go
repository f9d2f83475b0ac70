package summary

import (
	"cmp"
	"slices"

	"luavs/engine/model"
	"luavs/engine/status"
)

// This file orders real servers and selects their reasons for "luavs status" and "luavs top".

// An urgency says how soon the operator should see a server.
type urgency int

const (
	failed urgency = iota
	impaired
	idle // drained, in maintenance, at weight 0, or without a check result
	healthy
)

func urgencyOf(srv status.ServerStatus) urgency {
	switch {
	case srv.Standby:
		return healthy
	case srv.State == model.StateDown, srv.IsForcedButDead():
		return failed
	case srv.State != model.StateUp, srv.IsWeightless():
		return idle
	case srv.Suspect != nil, srv.Degraded, srv.Unchecked && !srv.NoChecks:
		return impaired
	}
	return healthy
}

// WorstFirst returns the servers by urgency, and otherwise in the order of the policy.
func WorstFirst(servers []status.ServerStatus) []status.ServerStatus {
	byUrgency := func(a, b status.ServerStatus) int { return cmp.Compare(urgencyOf(a), urgencyOf(b)) }
	return slices.SortedStableFunc(slices.Values(servers), byUrgency)
}
