package engine

import (
	"cmp"
	"slices"
	"time"

	"luavs/engine/schedule"
	"luavs/engine/server"
	"luavs/ipvs"
)

// decisionWaits bound everything that a decision of a service can wait for.
type decisionWaits struct {
	firstResults serverWait    // see awaitFirstResults
	replacement  serverWait    // see beginReplacement
	overdue      schedule.Func // see watchPending
}

func (w *decisionWaits) stop(q *schedule.Queue) {
	w.firstResults.stop(q)
	w.replacement.stop(q)
	q.Remove(&w.overdue)
}

// reopenWaits makes the waits of a service include what a reload declares. Their deadlines stay.
func (s *service) reopenWaits() {
	s.waits.firstResults.servers, s.waits.replacement.servers = nil, nil
	if s.phase == phaseChecked {
		s.phase = phaseStarting
	}
}

// A serverWait is a wait for the checks of some servers, with a deadline.
type serverWait struct {
	servers  server.List // nil: they are yet to be chosen
	since    time.Time
	deadline schedule.Func
	expired  bool
}

func (w *serverWait) hasBegun() bool { return !w.since.IsZero() }

func (w *serverWait) stop(q *schedule.Queue) {
	q.Remove(&w.deadline)
	*w = serverWait{}
}

// beginWait sets the deadline of a wait, at which a decision is requested.
func (l *loop) beginWait(s *service, w *serverWait, limit time.Duration) {
	w.since = time.Now()
	w.deadline.Run = func(time.Time) {
		w.expired = true
		l.changes.add(s, inputChanged)
	}
	l.queue.Schedule(&w.deadline, w.since.Add(limit))
}

// overdueAfter is how long a server that is down stays in rotation while a decision is pending. The
// policy gets that long, because it may want to keep the server.
const overdueAfter = time.Second

// watchPending makes the rotation follow the health of the servers if a pending decision does not come soon.
func (l *loop) watchPending(s *service) {
	timer := &s.waits.overdue
	if timer.Index().Taken() || s.decisionError == "" && len(s.liveMembers()) == len(s.members) {
		return
	}
	timer.Run = func(time.Time) {
		if s.decisionError != "" {
			l.applyDecision(s, s.fallback())
		} else {
			l.setMembers(s, s.liveMembers())
		}
		l.changes.add(s, rotationChanged)
	}
	l.queue.Schedule(timer, time.Now().Add(overdueAfter))
}

// liveMembers returns the members without those that get clients although they are down, unless the
// policy function knew that when it selected them.
func (s *service) liveMembers() []ipvs.Destination {
	index := s.servers.Index()
	return slices.DeleteFunc(slices.Clone(s.members), func(d ipvs.Destination) bool {
		srv := cmp.Or(index.Find(0, d.Addr), s.removedEarly[d.Addr])
		isDown := srv != nil && srv.Failed()
		return d.Weight > 0 && isDown && !s.lastGood.Choice(d.Addr).IsGuarded()
	})
}

const (
	// replacementLimit is how long servers stay in rotation at most while their replacements are checked.
	replacementLimit = 5 * time.Minute

	// replacementIntake is how long after the start of that wait further new servers prolong it.
	replacementIntake = 10 * time.Second
)

// beginReplacement begins the wait of a decision for new servers, unless it has begun.
func (l *loop) beginReplacement(s *service) {
	if w := &s.waits.replacement; !w.hasBegun() {
		l.log.Info("servers stay in rotation until a new one is up", "service", s.decl.Name, "servers", len(s.standIns))
		l.beginWait(s, w, replacementLimit)
	}
}

// expectsServers updates which servers a replacement waits for, and reports whether one of them has not been checked.
// After a replacement it also expects those that are on their way up, and a decision that has seen them.
func (s *service) expectsServers() bool {
	w := &s.waits.replacement
	if w.expired {
		return false
	}
	replaced := len(s.removedEarly) > 0 || slices.ContainsFunc(s.initialMembers, s.facts().IsLeftOver)
	isPending := func(srv *server.Server) bool { return !srv.Answered() || replaced && srv.IsRising() }
	if !s.listed.Polled() {
		w.servers = nil
		return true
	}
	replacedAgain := slices.ContainsFunc(w.servers, func(srv *server.Server) bool { return srv.Removed() && isPending(srv) })
	if w.servers == nil || replacedAgain || time.Since(w.since) < replacementIntake {
		w.servers = s.servers
	}
	return slices.ContainsFunc(w.servers, isPending) || replaced && s.pending.has(stepDecide) && s.decisionError == ""
}
