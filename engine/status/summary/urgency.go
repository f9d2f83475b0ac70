package summary

import (
	"cmp"
	"slices"
	"strings"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/reason"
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

// notKeptPrefix begins the names of the rules by which fail_open declines to keep a server.
const notKeptPrefix = "fail-open-"

// IsRefusal reports whether a reason says why fail_open does not keep a server.
func IsRefusal(r status.Reason) bool { return strings.HasPrefix(r.Rule, notKeptPrefix) }

// IsObviousRefusal reports whether that is because the server accepts no connections, which its state says already.
func IsObviousRefusal(r status.Reason) bool { return r.Rule == reason.FailOpenUnreached.Rule }

// WithoutRoleFailure returns a check of a server for a terminal, where a healthy replica must not read like an error.
func WithoutRoleFailure(c status.CheckStatus, srv status.ServerStatus) status.CheckStatus {
	hasOtherRole := srv.Standby && c.Outcome == check.Fail.String()
	switch {
	case hasOtherRole && srv.Replica:
		c.Outcome, c.Reason = "standby", "it is a replica"
	case hasOtherRole && srv.Primary:
		c.Outcome, c.Reason = "standby", "it is the primary"
	}
	return c
}

// Brief returns a copy of a virtual server with only the reasons that matter at a glance. While a healthy server has
// the clients, nobody expects fail_open to keep a failed one, so its refusals are left to "luavs why".
func Brief(s status.ServiceStatus) status.ServiceStatus {
	if slices.ContainsFunc(s.Servers, isUpAndServing) {
		s.Servers = withoutRefusals(s.Servers)
		s.Removed = withoutRefusals(s.Removed)
	}
	return s
}

func isUpAndServing(srv status.ServerStatus) bool {
	return srv.Serving && srv.State == model.StateUp && !srv.Failed
}

func withoutRefusals(servers []status.ServerStatus) []status.ServerStatus {
	brief := slices.Clone(servers)
	for i, srv := range brief {
		brief[i].Why = slices.DeleteFunc(slices.Clone(srv.Why), IsRefusal)
	}
	return brief
}
