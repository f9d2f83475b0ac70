package urgency

import (
	"slices"
	"strings"

	"luavs/engine/health"
	"luavs/engine/status"
)

// notKeptPrefix begins the names of the rules by which fail_open declines to keep a server.
const notKeptPrefix = "fail-open-"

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
	return srv.Serving && srv.State == health.StateUp && !srv.Failed
}

func withoutRefusals(servers []status.ServerStatus) []status.ServerStatus {
	isRefusal := func(r status.Reason) bool { return strings.HasPrefix(r.Rule, notKeptPrefix) }
	brief := slices.Clone(servers)
	for i, srv := range brief {
		brief[i].Why = slices.DeleteFunc(slices.Clone(srv.Why), isRefusal)
	}
	return brief
}
