package control

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/rotation"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// The first decision of a service waits for the first results of its health checks. Otherwise a restart would take
// servers out of rotation only because they have not been checked yet.

// firstResultsGrace is how long the first decision waits for results, beyond the longest timeout of a check.
const firstResultsGrace = 10 * time.Second

// awaitFirstResults reports whether the first decision has to wait, and starts the deadline of that wait. The decision
// waits for the first run of each discovery source, and then for the servers that are known at that time; later ones do
// not prolong the wait. After the deadline, one server with a result or a health is enough, because a report for a
// check.ttl may take hours.
func (s *service) awaitFirstResults() bool {
	w := &s.waits.firstResults
	if !s.listed.Polled() {
		return true
	}
	isClosed := s.closure != nil && !s.isReopening()
	if isClosed && !s.policyNeedsResults() {
		// No result can put a server of a closed service in rotation, so its sorry server or page need not wait.
		return false
	}
	if w.servers == nil {
		// Until a removed server has a health, it is unknown whether an outage from before the start is over.
		w.servers = filter(s.roster.All(), func(srv *server.Server) bool {
			return !srv.Removed() || srv.Health() == model.StateUnknown
		})
	}
	lacksResult := func(srv *server.Server) bool { return !srv.Answered() && s.roster.Find(srv.Addr()) == srv }
	if !slices.ContainsFunc(w.servers, lacksResult) {
		return false
	}
	isDetermined := func(srv *server.Server) bool { return srv.Answered() || srv.Health() != model.StateUnknown }
	if w.hasExpired() && slices.ContainsFunc(s.roster.Listed(), isDetermined) {
		return false
	}
	if !w.hasBegun() {
		s.beginWait(w, longestTimeout(s.roster.Listed())+firstResultsGrace)
	}
	return true
}

// policyNeedsResults reports whether the service has a policy function that missing results could mislead. Dropping
// its decision would not be enough, because a function may remember its choice.
func (s *service) policyNeedsResults() bool {
	return s.decl.Decider != nil && !s.decl.DecidesEarly
}

// longestTimeout returns the longest timeout of the servers' checks, except those that wait for reports.
func longestTimeout(servers server.List) (longest time.Duration) {
	for _, srv := range servers {
		for _, c := range srv.Declared().Checks {
			if c.ReportTimeout() == 0 {
				longest = max(longest, c.Timeout)
			}
		}
	}
	return longest
}

// admitEarly puts servers that are up in rotation while the first decision waits, if the policy function selects them.
// Only servers that are drained or in maintenance leave the rotation.
func (l *loop) admitEarly(s *service) {
	if s.decl.Decider == nil {
		s.setMembers(plan.Union(s.members, l.earlyServers(s)))
		return
	}
	// This takes out the servers that are drained or in maintenance, which never wait for a decision.
	s.setMembers(s.members)
	if !s.isDecisionDue() || !s.mayDecideEarly() {
		return
	}
	l.callPolicy(s, func(_ *model.ServiceView, d model.Decision, err error) {
		// A decision without a quorum selects backups that may not be needed. If the error or the lost quorum
		// persists, the first decision reports it.
		if err != nil || d.Quorum == model.QuorumLost {
			return
		}
		up := plan.SortMembers(l.earlyServers(s))
		selected := filter(d.Members, func(m ipvs.Destination) bool { return m.Weight != 0 && plan.Has(up, m.Addr) })
		s.setMembers(plan.Union(s.members, selected))
	})
}

// mayDecideEarly reports whether a server is waiting to enter the rotation, and missing results cannot mislead the
// policy function. They cannot if the function is declared to cope with them, or if the service serves nobody and all
// of its unchecked servers are declared to start as up.
func (s *service) mayDecideEarly() bool {
	waiting := plan.Exclude(s.roster.Listed().Early(), func(a netip.AddrPort) bool { return plan.Has(s.members, a) })
	if len(waiting) == 0 {
		return false
	}
	if s.decl.DecidesEarly {
		return true
	}
	isUndetermined := func(srv *server.Server) bool { return !srv.Answered() && srv.Health() != model.StateUp }
	return !rotation.Serves(s.members) && s.listed.Polled() && !slices.ContainsFunc(s.roster.Listed(), isUndetermined)
}

// awaitsFirstDecisions reports whether the first decision of a declared service is under way. That ends within the
// timeouts of its sources, its checks and its policy function, even if no decision comes of it.
func (l *loop) awaitsFirstDecisions() bool {
	for _, s := range l.services.declared {
		awaitsKernel := s.phase == phaseUnread && l.reader.problem == ""
		awaitsResults := s.phase == phaseStarting && !s.waits.firstResults.hasExpired()
		awaitsFunction := s.phase == phaseChecked && s.decisionError == ""
		if awaitsKernel || awaitsResults || awaitsFunction {
			return true
		}
	}
	return false
}
