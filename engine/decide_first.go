package engine

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health"
	"luavs/engine/internal/decision"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/ipvs"
)

// firstResultsGrace is how long the first decision waits for results, beyond the longest timeout of a check.
const firstResultsGrace = 10 * time.Second

// awaitFirstResults reports whether the first decision has to wait. It waits for the first run of each
// source, and then for the servers that are known at that time; later ones do not prolong the wait. At
// the deadline, one server with a result is enough.
func (l *loop) awaitFirstResults(s *service) bool {
	w := &s.waits.firstResults
	if !s.listed.Polled() {
		return true
	}
	if w.servers == nil {
		w.servers = s.servers
	}
	missing := slices.ContainsFunc(w.servers, func(srv *server.Server) bool { return !srv.Removed() && !srv.Answered() })
	if !missing || w.expired && slices.ContainsFunc(s.servers, (*server.Server).Answered) {
		return false
	}
	if !w.hasBegun() {
		l.beginWait(s, w, longestTimeout(s.servers)+firstResultsGrace)
	}
	return true
}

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

// admitEarly adds servers that are up to the rotation while the first decision waits, if the policy
// selects them. A decision without a quorum is ignored: it names backups that may not be needed.
func (l *loop) admitEarly(s *service) {
	if s.decl.Decider == nil {
		l.setMembers(s, plan.Union(s.members, l.earlyServers(s)))
		return
	}
	l.setMembers(s, s.members) // marks do not wait for a decision
	if !s.pending.has(stepDecide) || s.deciding || !s.mayDecideEarly() {
		return
	}
	l.callPolicy(s, func(_ *model.ServiceView, d model.Decision, err error) {
		if err != nil || d.Quorum == model.QuorumLost {
			return // the first decision reports either, if it lasts
		}
		up := plan.SortMembers(l.earlyServers(s))
		selected := slices.DeleteFunc(d.Members, func(m ipvs.Destination) bool { return m.Weight == 0 || !plan.Has(up, m.Addr) })
		l.setMembers(s, plan.Union(s.members, selected))
	})
}

// mayDecideEarly reports whether a server waits to enter the rotation, and missing results cannot mislead
// the policy function: it says so, or the service is empty and its unchecked servers are declared to start as up.
func (s *service) mayDecideEarly() bool {
	waiting := plan.Exclude(s.servers.Early(), func(a netip.AddrPort) bool { return plan.Has(s.members, a) })
	if len(waiting) == 0 {
		return false
	}
	isOpen := func(srv *server.Server) bool { return !srv.Answered() && srv.Health() != health.StateUp }
	return s.decl.DecidesEarly || !decision.Serves(s.members) && s.listed.Polled() && !slices.ContainsFunc(s.servers, isOpen)
}

// allSettled reports whether the checks of all declared services have a result.
func (l *loop) allSettled() bool {
	for _, s := range l.services.declared {
		if !s.isSettled() {
			return false
		}
	}
	return true
}
