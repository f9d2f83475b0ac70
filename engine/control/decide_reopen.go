package control

import (
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/ipvs"
)

// When servers are resumed while none is in rotation, as at the end of a closure, the decision waits for their results
// as the first one does (decide_first.go). Otherwise the fastest check would choose the server.

// reopeningWait is the longest time for which that decision waits. It is short, because nobody is served meanwhile.
const reopeningWait = 5 * time.Second

// needsReopeningWait reports whether a resume begins the wait. Later servers join the wait, but do not prolong it.
func (s *service) needsReopeningWait() bool {
	if !s.isSettled() || s.waits.firstResults.hasBegun() {
		return false
	}
	// A sorry server is not among the servers of the service.
	isServing := func(d ipvs.Destination) bool { return hasWeight(d) && s.server(d.Addr) != nil }
	return !slices.ContainsFunc(s.members, isServing) && !s.lastDecisionServed()
}

// lastDecisionServed reports whether the policy function last selected a server that could take clients. If none is in
// rotation nevertheless, the function has yet to respond to a drain, and the backup that it will select must not wait.
func (s *service) lastDecisionServed() bool {
	if s.lastGood == nil {
		return false
	}
	return slices.ContainsFunc(s.lastGood.Choices, func(c model.Choice) bool {
		return !c.Guest && !c.State.IsTakenOut() && c.ReturnedWeight() > 0
	})
}

// awaitsResumedServers reports whether the wait has begun. Any decision that applies ends it.
func (s *service) awaitsResumedServers() bool {
	return s.isSettled() && s.waits.firstResults.hasBegun()
}

// isReopeningWaitOver reports whether the results are complete, or the time is up. The wait never ends while the policy
// function is running, because that call has an older view, and its decision would then apply.
func (s *service) isReopeningWaitOver() bool {
	if !s.awaitsResumedServers() || s.deciding {
		return false
	}
	w := &s.waits.firstResults
	isAwaited := func(srv *server.Server) bool { return srv.AwaitsResultSince(w.since) }
	lacksResults := s.awaitsLuaChecks() || slices.ContainsFunc(s.roster.Listed(), isAwaited)
	return w.hasExpired() || !lacksResults
}

// holdsBackPolicy reports whether the policy function must not be called yet.
func (s *service) holdsBackPolicy() bool {
	return s.awaitsResumedServers() && s.policyNeedsResults()
}

// isPremature reports whether a decision has to be dropped, because the missing results may lead to a better one. Only
// one that serves the clients normally, with a regular server, need not wait.
func (s *service) isPremature(d model.Decision) bool {
	if !s.awaitsResumedServers() {
		return false
	}
	isRegular := func(member ipvs.Destination) bool {
		srv := s.server(member.Addr)
		return hasWeight(member) && srv != nil && srv.State() == model.StateUp && !srv.IsBackup()
	}
	isEmergency := d.Quorum == model.QuorumLost || d.Problem != ""
	return isEmergency || !slices.ContainsFunc(d.Members, isRegular)
}
