package summary

import (
	"slices"
	"strings"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/status"
)

// notKeptPrefix begins the names of the rules by which fail_open declines to keep a server.
const notKeptPrefix = "fail-open-"

// IsRefusal reports whether a reason says why fail_open does not keep a server.
func IsRefusal(r status.Reason) bool { return strings.HasPrefix(r.Rule, notKeptPrefix) }

// IsObviousRefusal reports whether that is because the server accepts no connections, which its state says already.
func IsObviousRefusal(r status.Reason) bool { return r.Rule == notKeptPrefix+"unreached" }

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
