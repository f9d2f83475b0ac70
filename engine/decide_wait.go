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
	replacement  serverWait    // see awaitReplacement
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
