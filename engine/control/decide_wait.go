package control

import (
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

// decisionWaits holds the deadlines of everything that a decision of a service can wait for.
type decisionWaits struct {
	// firstResults is the wait of the first decision; see awaitFirstResults. Once the service is settled, it is the
	// wait for resumed servers and reloaded checks instead, which saves memory; see needsReopeningWait and rerunLuaChecks.
	firstResults serverWait
	// replacement is the wait for new servers that replace the present ones; see beginReplacement.
	replacement serverWait
	// overdue fires when a pending decision takes too long; see watchPending.
	overdue schedule.Func
}

func (w *decisionWaits) stop(q *schedule.Queue) {
	w.firstResults.stop(q)
	w.replacement.stop(q)
	q.Remove(&w.overdue)
}

// reopenWaits makes the waits of a service choose their servers again after a reload, which may have declared new ones.
// The deadlines stay. A service that had all first results but no decision yet returns to phaseStarting, so that its
// first decision waits for the new servers too. A service that has had a decision keeps its phase.
func (s *service) reopenWaits() {
	s.waits.firstResults.servers = nil
	s.waits.replacement.servers = nil
	if s.phase == phaseChecked {
		s.phase = phaseStarting
	}
}

// A serverWait is a wait for the checks of some servers, with a deadline.
type serverWait struct {
	// servers is nil until the servers to wait for have been chosen.
	servers  server.List
	since    time.Time
	deadline schedule.Func
}

func (w *serverWait) hasBegun() bool { return !w.since.IsZero() }

func (w *serverWait) hasExpired() bool { return w.hasBegun() && !w.deadline.Index().Taken() }

func (w *serverWait) stop(q *schedule.Queue) {
	q.Remove(&w.deadline)
	*w = serverWait{}
}

// beginWait sets the deadline of a wait, at which a decision is requested.
func (s *service) beginWait(w *serverWait, limit time.Duration) {
	w.since = time.Now()
	w.deadline.Run = func(time.Time) { s.env.changes.add(s, inputChanged) }
	s.env.queue.Schedule(&w.deadline, w.since.Add(limit))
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

const (
	// replacementLimit is the longest time for which old servers stay in rotation while new ones are checked.
	replacementLimit = 5 * time.Minute

	// Servers that appear within replacementJoinTime of the start of the wait are waited for too. Later ones are not,
	// so that a steady stream of new servers cannot prolong the wait.
	replacementJoinTime = 10 * time.Second
)

// beginReplacement begins the wait of a decision for new servers, unless it has begun.
func (s *service) beginReplacement() {
	if w := &s.waits.replacement; !w.hasBegun() {
		// Programs match the message, so the other two ends of the wait are attributes.
		s.env.log.Info("servers stay in rotation until a new one is up",
			"service", s.decl.Name, "servers", len(s.roster.StandIns()),
			"unless", "the new ones fail their first check", "at_most", replacementLimit)
		s.beginWait(w, replacementLimit)
	}
}

// awaitReplacements updates which new servers the service waits for, and reports whether the old servers have to stay
// in rotation for them. The wait ends when no awaited server may still come up, or after replacementLimit.
func (s *service) awaitReplacements() (mustWait bool) {
	w := &s.waits.replacement
	if w.hasExpired() {
		return false
	}
	// Until each discovery source has run once, it is not known which servers to wait for.
	if !s.listed.Polled() {
		w.servers = nil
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

	// A server that was removed before it came up never will, so the wait moves on to the present servers.
	wasRemovedUnready := func(srv *server.Server) bool { return srv.Removed() && mayComeUp(srv) }
	acceptsNewServers := time.Since(w.since) < replacementJoinTime
	if w.servers == nil || acceptsNewServers || slices.ContainsFunc(w.servers, wasRemovedUnready) {
		w.servers = s.roster.Listed()
	}

	// If another call of the policy function is due, the decision at hand was made from an older view, in which a new
	// server may not have been up yet. The old servers stay until that call, unless the function is failing.
	isDecisionOutdated := isReplacing && s.pending.has(stepDecide) && s.decisionError == ""
	return isDecisionOutdated || slices.ContainsFunc(w.servers, mayComeUp)
}

// hasOldServers reports whether servers that no longer belong to the service are still in rotation. They were either
// removed while this process ran, or found in the kernel at its start.
func (s *service) hasOldServers() bool {
	return s.roster.HasOutgoing() || slices.ContainsFunc(s.roster.Initial(), s.facts().IsLeftOver)
}
