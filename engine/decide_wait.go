package engine

import (
	"cmp"
	"slices"
	"time"

	"luavs/engine/schedule"
	"luavs/engine/server"
	"luavs/ipvs"
)

// decisionWaits holds the deadlines of everything that a decision of a service can wait for.
type decisionWaits struct {
	// firstResults is the wait of the first decision; see awaitFirstResults.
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

// reopenWaits makes the waits of a service include the servers that a reload declares, without moving their deadlines.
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

// overdueAfter is how long a server that is down stays in rotation while a decision is pending. The server is not
// removed at once, because the policy function may decide to keep it.
const overdueAfter = time.Second

// watchPending takes failed servers out of rotation if a pending decision does not arrive within overdueAfter.
func (l *loop) watchPending(s *service) {
	timer := &s.waits.overdue
	if timer.Index().Taken() {
		return
	}
	if s.decisionError == "" && len(s.liveMembers()) == len(s.members) {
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

// liveMembers returns the destinations in rotation, without failed servers that still get clients. A failed server
// stays if the policy function knew of the failure when it selected the server.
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

	// replacementIntake is how long after its start the wait for replacements still takes in further new servers.
	replacementIntake = 10 * time.Second
)

// beginReplacement begins the wait of a decision for new servers, unless it has begun.
func (l *loop) beginReplacement(s *service) {
	if w := &s.waits.replacement; !w.hasBegun() {
		l.log.Info("servers stay in rotation until a new one is up", "service", s.decl.Name, "servers", len(s.standIns))
		l.beginWait(s, w, replacementLimit)
	}
}

// expectsServers reports whether a decision should still wait for new servers, and updates which servers those are. It
// waits for servers without a result. If old servers were removed, it also waits for new ones that are on their way up,
// and for a decision that has seen them.
func (s *service) expectsServers() bool {
	w := &s.waits.replacement
	if w.expired {
		return false
	}
	if !s.listed.Polled() {
		w.servers = nil
		return true
	}

	isReplacing := len(s.removedEarly) > 0 || slices.ContainsFunc(s.initialMembers, s.facts().IsLeftOver)
	isPending := func(srv *server.Server) bool { return !srv.Answered() || (isReplacing && srv.IsRising()) }
	wasReplacedAgain := func(srv *server.Server) bool { return srv.Removed() && isPending(srv) }
	takesNewServers := time.Since(w.since) < replacementIntake
	if w.servers == nil || takesNewServers || slices.ContainsFunc(w.servers, wasReplacedAgain) {
		w.servers = s.servers
	}

	awaitsDecision := isReplacing && s.pending.has(stepDecide) && s.decisionError == ""
	return awaitsDecision || slices.ContainsFunc(w.servers, isPending)
}
