package control

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/rotation"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A decision waits while missing results of checks could mislead it. Each wait has a deadline, and a server that fails
// meanwhile still leaves the rotation.

// decisionWaits holds everything that a decision of a service can wait for. A wait is nil until it begins, and again once
// it has been stopped.
type decisionWaits struct {
	// firstResults is the wait of the first decision; see awaitFirstResults.
	firstResults *serverWait
	// freshResults is the wait of a settled service after a resume or a reload; see awaitResumedServers and rerunLuaChecks.
	freshResults *serverWait
	// replacement is the wait for new servers that replace the present ones; see beginReplacement.
	replacement *serverWait
	// overdue fires when a pending decision takes too long; see watchPending.
	overdue schedule.Func
}

func (w *decisionWaits) stop(q *schedule.Queue) {
	w.firstResults.stop(q)
	w.freshResults.stop(q)
	w.replacement.stop(q)
	q.Remove(&w.overdue)
	*w = decisionWaits{}
}

// endWaitsForResults requests a decision if the results for which it has waited are there, or their time is up.
func (s *service) endWaitsForResults() {
	if s.phase == phaseStarting {
		mustWait := s.awaitFirstResults()
		if !mustWait {
			s.phase = phaseChecked
			s.env.changes.add(s, inputChanged)
		}
	}
	if s.isFreshResultsWaitOver() {
		s.waits.freshResults.stop(&s.env.queue)
		s.waits.freshResults = nil
		s.env.changes.add(s, inputChanged)
	}
}

// forgetAwaitedServers makes the waits of a service choose their servers again after a reload, which may have declared
// new ones. The deadlines stay. A service that had all first results but no decision yet returns to phaseStarting, so
// that its first decision waits for the new servers too. A service that has had a decision keeps its phase.
func (s *service) forgetAwaitedServers() {
	s.waits.firstResults.forgetServers()
	s.waits.freshResults.forgetServers()
	s.waits.replacement.forgetServers()
	if s.phase == phaseChecked {
		s.phase = phaseStarting
	}
}

// A serverWait is a wait for the checks of some servers, with a deadline. Its methods accept nil, for one that has not
// begun.
type serverWait struct {
	// servers is nil while the servers to wait for have yet to be chosen.
	servers  server.List
	since    time.Time
	deadline schedule.Func
}

// beginWait returns a wait at whose deadline a decision is requested.
func (s *service) beginWait(servers server.List, limit time.Duration) *serverWait {
	w := &serverWait{servers: servers, since: time.Now()}
	w.deadline.Run = func(time.Time) { s.env.changes.add(s, inputChanged) }
	s.env.queue.Schedule(&w.deadline, w.since.Add(limit))
	return w
}

func (w *serverWait) hasExpired() bool { return w != nil && !w.deadline.Index().Taken() }

func (w *serverWait) forgetServers() {
	if w != nil {
		w.servers = nil
	}
}

func (w *serverWait) stop(q *schedule.Queue) {
	if w != nil {
		q.Remove(&w.deadline)
	}
}

// The first decision of a service waits for the first results of its health checks. Otherwise a restart would take
// servers out of rotation only because they have not been checked yet.

// firstResultsGrace is how long the first decision waits for results, beyond the longest timeout of a check.
const firstResultsGrace = 10 * time.Second

// awaitFirstResults reports whether the first decision has to wait, and starts the deadline of that wait. The decision
// waits for the first run of each discovery source, and then for the servers that are known at that time; later ones do
// not prolong the wait. After the deadline, one server with a result or a health is enough, because a report for a
// check.ttl may take hours.
func (s *service) awaitFirstResults() bool {
	if !s.listed.Polled() {
		return true
	}
	isClosed := s.closure != nil && !s.isReopening()
	if isClosed && !s.policyNeedsResults() {
		// No result can put a server of a closed service in rotation, so its sorry server or page need not wait.
		return false
	}

	lacksResult := func(srv *server.Server) bool { return !srv.Answered() && s.roster.Find(srv.Addr()) == srv }
	w := s.waits.firstResults
	if w == nil {
		servers := s.firstServers()
		mustWait := slices.ContainsFunc(servers, lacksResult)
		if mustWait {
			s.waits.firstResults = s.beginWait(servers, longestTimeout(s.roster.Listed())+firstResultsGrace)
		}
		return mustWait
	}
	if w.servers == nil {
		w.servers = s.firstServers()
	}
	isDetermined := func(srv *server.Server) bool { return srv.Answered() || srv.Health() != model.StateUnknown }
	givesUp := w.hasExpired() && slices.ContainsFunc(s.roster.Listed(), isDetermined)
	return !givesUp && slices.ContainsFunc(w.servers, lacksResult)
}

// firstServers returns the servers for which the first decision waits. Until a removed server has a health, it is unknown
// whether an outage from before the start is over.
func (s *service) firstServers() server.List {
	return filter(s.roster.All(), func(srv *server.Server) bool { return !srv.Removed() || srv.Health() == model.StateUnknown })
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
		awaitsKernel := s.phase == phaseUnread && l.reader.Problem == ""
		awaitsResults := s.phase == phaseStarting && !s.waits.firstResults.hasExpired()
		awaitsFunction := s.phase == phaseChecked && s.decisionError == ""
		if awaitsKernel || awaitsResults || awaitsFunction {
			return true
		}
	}
	return false
}

// A settled service waits for fresh results in two cases. Whichever comes second joins the wait, but does not prolong it.
//
//   - Servers are resumed while none is in rotation, as at the end of a closure. The fastest check would otherwise choose
//     the server.
//   - A reload keeps the verdicts of Lua checks, but not what they have told the policy function in tags and variables.
//     They therefore run again.

// freshResultsLimit is the longest time for that wait. It is short, because clients may have no server meanwhile.
const freshResultsLimit = 5 * time.Second

// awaitsFreshResults reports whether that wait has begun. Any decision that applies ends it.
func (s *service) awaitsFreshResults() bool { return s.waits.freshResults != nil }

// awaitResumedServers is called after a resume, and begins the wait if no server gets clients.
func (s *service) awaitResumedServers() {
	if !s.isSettled() || s.awaitsFreshResults() {
		return
	}
	// A sorry server is not among the servers of the service.
	isServing := func(d ipvs.Destination) bool { return hasWeight(d) && s.server(d.Addr) != nil }
	if !slices.ContainsFunc(s.members, isServing) && !s.lastDecisionServed() {
		// The wait lists no servers, because each knows whether it was resumed.
		s.waits.freshResults = s.beginWait(nil, freshResultsLimit)
	}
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

// rerunLuaChecks is called after a reload. It runs the Lua checks of the servers that are up, and waits for them.
func (s *service) rerunLuaChecks() {
	if !s.isSettled() || !s.policyNeedsResults() {
		return
	}
	var rerun server.List
	for _, srv := range s.roster.Listed() {
		if srv.State() != model.StateUp {
			continue
		}
		for _, m := range srv.Checks() {
			m.RunNewCode()
		}
		if awaitsNewCode(srv) {
			rerun = append(rerun, srv)
		}
	}
	switch {
	case s.awaitsFreshResults():
		s.waits.freshResults.servers = rerun
	case len(rerun) > 0:
		s.waits.freshResults = s.beginWait(rerun, freshResultsLimit)
	}
}

// awaitsLuaChecks reports whether a run of rerunLuaChecks has yet to end. The wait is over once no server is left in
// rotation, because any decision is then better than none.
func (s *service) awaitsLuaChecks() bool {
	lacksRun := s.awaitsFreshResults() && slices.ContainsFunc(s.waits.freshResults.servers, awaitsNewCode)
	return lacksRun && rotation.Serves(s.liveMembers())
}

func awaitsNewCode(srv *server.Server) bool {
	isUp := !srv.Removed() && srv.State() == model.StateUp
	return isUp && slices.ContainsFunc(srv.Checks(), (*monitor.Monitor).AwaitsNewCode)
}

// isFreshResultsWaitOver reports whether the results are complete, or the time is up. The wait never ends while the
// policy function is running, because that call has an older view, and its decision would then apply.
func (s *service) isFreshResultsWaitOver() bool {
	if !s.awaitsFreshResults() || s.deciding {
		return false
	}
	w := s.waits.freshResults
	isAwaited := func(srv *server.Server) bool { return srv.AwaitsResultSince(w.since) }
	lacksResults := s.awaitsLuaChecks() || slices.ContainsFunc(s.roster.Listed(), isAwaited)
	return w.hasExpired() || !lacksResults
}

// holdsBackPolicy reports whether the policy function must not be called yet.
func (s *service) holdsBackPolicy() bool {
	return s.awaitsFreshResults() && s.policyNeedsResults()
}

// isPremature reports whether a decision has to be dropped, because the missing results may lead to a better one. Only
// one that serves the clients normally, with a regular server, need not wait.
func (s *service) isPremature(d model.Decision) bool {
	if !s.awaitsFreshResults() {
		return false
	}
	isRegular := func(member ipvs.Destination) bool {
		srv := s.server(member.Addr)
		return hasWeight(member) && srv != nil && srv.State() == model.StateUp && !srv.IsBackup()
	}
	isEmergency := d.Quorum == model.QuorumLost || d.Problem != ""
	return isEmergency || !slices.ContainsFunc(d.Members, isRegular)
}

// When new servers replace the present ones, the decision waits until one of them is up.

const (
	// replacementLimit is the longest time for which old servers stay in rotation while new ones are checked.
	replacementLimit = 5 * time.Minute

	// Servers that appear within replacementJoinTime of the start of the wait are waited for too. Later ones are not,
	// so that a steady stream of new servers cannot prolong the wait.
	replacementJoinTime = 10 * time.Second
)

// beginReplacement begins the wait of a decision for new servers, unless it has begun.
func (s *service) beginReplacement() {
	if s.waits.replacement != nil {
		return
	}
	// Programs match the message, so the other two ends of the wait are attributes.
	s.env.log.Info("servers stay in rotation until a new one is up",
		"service", s.decl.Name, "servers", len(s.roster.StandIns()),
		"unless", "the new ones fail their first check", "at_most", replacementLimit)
	var awaited server.List
	if s.listed.Polled() {
		awaited = s.roster.Listed()
	}
	s.waits.replacement = s.beginWait(awaited, replacementLimit)
}

// awaitReplacements updates which new servers the service waits for, and reports whether the old servers have to stay
// in rotation for them. The wait ends when no awaited server may still come up, or after replacementLimit.
func (s *service) awaitReplacements() (mustWait bool) {
	w := s.waits.replacement
	if w.hasExpired() {
		return false
	}
	// Until each discovery source has run once, it is not known which servers to wait for.
	if !s.listed.Polled() {
		w.forgetServers()
		return true
	}

	// A server without a result may always come up. One that is down but has begun to pass its checks is only worth
	// waiting for if it replaces an old server.
	isReplacing := s.hasOldServers()
	mayComeUp := func(srv *server.Server) bool {
		if !srv.Answered() {
			return true
		}
		return isReplacing && srv.IsRising()
	}

	awaited := s.roster.Listed()
	if w != nil {
		// A server that was removed before it came up never will, so the wait moves on to the present servers.
		wasRemovedUnready := func(srv *server.Server) bool { return srv.Removed() && mayComeUp(srv) }
		acceptsNewServers := time.Since(w.since) < replacementJoinTime
		if w.servers == nil || acceptsNewServers || slices.ContainsFunc(w.servers, wasRemovedUnready) {
			w.servers = awaited
		}
		awaited = w.servers
	}

	// If another call of the policy function is due, the decision at hand was made from an older view, in which a new
	// server may not have been up yet. The old servers stay until that call, unless the function is failing.
	isDecisionOutdated := isReplacing && s.pending.has(stepDecide) && s.decisionError == ""
	return isDecisionOutdated || slices.ContainsFunc(awaited, mayComeUp)
}

// hasOldServers reports whether servers that no longer belong to the service are still in rotation. They were either
// removed while this process ran, or found in the kernel at its start.
func (s *service) hasOldServers() bool {
	return s.roster.HasOutgoing() || slices.ContainsFunc(s.roster.Initial(), s.facts().IsLeftOver)
}

// overdueAfter is how long a server that is down stays in rotation while a decision is pending. The server is not
// removed at once, because the policy function may decide to keep it.
const overdueAfter = time.Second

// watchPending takes failed servers out of rotation if a pending decision does not arrive within overdueAfter. If the
// last call of the policy function has failed, it applies the fallback decision at that time instead.
func (l *loop) watchPending(s *service) {
	timer := &s.waits.overdue
	isScheduled := timer.Index().Taken()
	if isScheduled {
		return
	}
	if s.decisionError == "" && len(s.liveMembers()) == len(s.members) {
		return
	}
	timer.Run = func(time.Time) {
		if s.decisionError != "" {
			l.applyDecision(s, s.decideFallback())
		} else {
			s.setMembers(s.liveMembers())
		}
		l.changes.add(s, rotationChanged)
	}
	l.queue.Schedule(timer, time.Now().Add(overdueAfter))
}

// liveMembers returns the destinations in rotation, except those that have a weight although their server has failed.
// Such a server is included only if the policy function selected it knowing that it was down, as one with panic
// does (see [model.Choice.IsGuarded]), or if the pending decision may fail open to it.
func (s *service) liveMembers() []ipvs.Destination {
	return slices.DeleteFunc(slices.Clone(s.members), func(d ipvs.Destination) bool {
		srv := s.roster.Find(d.Addr)
		isDown := srv != nil && srv.Failed() && !srv.StillResponds() && !srv.IsForced()
		// Choice accepts a nil record, and then returns the zero value.
		return d.Weight > 0 && isDown && !s.lastGood.Choice(d.Addr).IsGuarded()
	})
}
