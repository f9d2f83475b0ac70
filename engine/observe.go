package engine

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health"
	"luavs/engine/hint"
	"luavs/engine/internal/observe"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/ipvs"
)

// observing is the passive health checks of a loop.
type observing struct {
	*observe.Set
	traffic *observe.Subscription
	keys    []ipvs.ServiceKey // of the observed services
	held    map[*service]bool // that have suspects
}

func (l *loop) newObserving(w *observe.Watcher) observing {
	return observing{
		traffic: w.Subscribe(), held: map[*service]bool{},
		Set: observe.NewSet(observe.Env{
			Queue: &l.queue, Background: l.inBackground,
			Rotation: func(of *server.Server) []*server.Server { return l.observedRotation(l.serviceOf(of)) },
			Changed: func(srv *server.Server) {
				if s := l.serviceOf(srv); s != nil {
					l.changes.add(s, rotationChanged) // the decision stays
				}
			},
		}),
	}
}

// Suspect casts suspicion on a server, as refused clients would.
func (e *Engine) Suspect(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error {
	return e.do(ctx, func(loops loopSet) error {
		for _, l := range loops {
			if slices.Contains(l.declares, key) {
				return l.do(ctx, func() error {
					l.noteSignal(observe.Signal{Service: key, Server: addr, Sign: observe.Refusal})
					return nil
				})
			}
		}
		return fmt.Errorf("suspect %v: no policy declares %v", addr, key)
	})
}

func (s *service) isObserved() bool { return s.decl.Observe != nil && hint.CanObserve(s.decl.Spec) }

// declareObserved makes the passive health checks follow a new config.
func (l *loop) declareObserved() {
	var keys []ipvs.ServiceKey
	for key, s := range l.services.declared {
		if s.isObserved() {
			keys = append(keys, key)
		}
	}
	l.observing.keys = keys
	l.observing.traffic.Watch(keys)
	l.observing.Reloaded()
}

// observedRotation returns the servers that the last decision of a service gives clients; none while there is
// nothing to observe. The service may be nil.
func (l *loop) observedRotation(s *service) (all []*server.Server) {
	if s == nil || !s.isObserved() || !s.isSettled() || s.removing || l.monitors.IsIsolated(time.Now()) {
		return nil
	}
	index := s.servers.Index()
	for _, d := range s.members {
		if srv := index.Find(0, d.Addr); srv != nil && d.Weight > 0 {
			all = append(all, srv)
		}
	}
	return all
}

func (l *loop) takeSignals() {
	for signal := range l.observing.traffic.Take() {
		l.noteSignal(signal)
	}
}

func (l *loop) noteSignal(signal observe.Signal) {
	if s := l.services.declared[signal.Service]; s != nil {
		if srv := s.server(signal.Server); srv != nil {
			l.observing.Suspect(srv, signal.Sign, time.Now())
		}
	}
}

// refreshObserved does the periodic work of the passive health checks.
func (l *loop) refreshObserved(now time.Time) {
	for _, key := range l.observing.keys {
		l.observing.Prepare(l.observedRotation(l.services.declared[key]), now)
	}
	l.observing.Sweep(now)
}

// chooseSuspects decides which members of a service get weight 0. It comes after the decision and changes nothing
// that the policy function sees, so suspicion costs no quorum and brings in no sorry server.
func (l *loop) chooseSuspects(s *service) {
	if s.decl.Observe == nil && !l.observing.held[s] {
		return
	}
	now := time.Now()
	rotation := l.observedRotation(s)
	l.observing.Prepare(rotation, now)
	chosen := map[*server.Server]bool{}
	for _, i := range l.selectSuspects(s, rotation, now) {
		chosen[rotation[i]] = true
	}
	for _, srv := range s.servers {
		switch isSuspect := srv.Suspension().Reason != ""; {
		case chosen[srv] && !isSuspect:
			l.suspend(s, srv)
		case isSuspect && !chosen[srv]:
			l.trust(s, srv, slices.Contains(rotation, srv))
		}
	}
	delete(l.observing.held, s)
	if len(chosen) > 0 {
		l.observing.held[s] = true
	}
}

// selectSuspects returns the indexes of those servers in rotation that get weight 0.
func (l *loop) selectSuspects(s *service, rotation []*server.Server, now time.Time) []int {
	isAccused := func(srv *server.Server) bool { return l.observing.Verdict(srv).Reason != "" }
	if !slices.ContainsFunc(rotation, isAccused) {
		return nil
	}
	v := s.newView()
	var all []observe.Candidate
	for _, srv := range rotation {
		member, _ := plan.Find(s.members, srv.Addr())
		a := v.Assess(srv.Addr())
		isCleared := a.Suspect && !a.Failed // unless its verdict stands, it is about to serve again
		all = append(all, observe.Candidate{Weight: member.Weight, IsUp: a.Dependable || isCleared, Verdict: l.observing.Verdict(srv)})
	}
	facts := s.facts()
	facts.Now = now
	return observe.Select(all, observe.Limits{Percent: s.decl.Observe.Percent, Floor: s.floor(), Room: facts.RoomToChange(len(rotation))})
}

func (l *loop) suspend(s *service, srv *server.Server) {
	verdict := l.observing.Verdict(srv)
	srv.SetSuspension(verdict)
	s.history.Suspensions++
	l.log.Info("server suspect; it has weight 0 until a check passes", "service", s.decl.Name, "server", srv.Name(), "reason", verdict.Reason)
	l.events.record(event{kind: model.EventSuspect, service: s, server: srv, old: srv.State(), reason: verdict.Reason})
}

// trust ends a suspension. That is no news if the server has left the rotation.
func (l *loop) trust(s *service, srv *server.Server, inRotation bool) {
	srv.SetSuspension(model.Suspension{})
	if !inRotation {
		l.observing.Dismiss(srv)
	}
	if srv.State() != health.StateUp || s.removing {
		return
	}
	reason := "it has passed a check"
	switch {
	case !s.isObserved():
		reason = "observe no longer applies"
	case !inRotation || l.observing.Verdict(srv).Reason != "":
		reason = "the rotation has changed"
	}
	l.log.Info("server no longer suspect", "service", s.decl.Name, "server", srv.Name(), "reason", reason)
	l.events.record(event{kind: model.EventTrusted, service: s, server: srv, old: srv.State(), reason: reason})
}

// observeHint says why observe cannot help a service at present; empty if it can.
func (l *loop) observeHint(s *service) string {
	if !s.isObserved() {
		return ""
	}
	return cmp.Or(l.observing.traffic.Problem(), l.observing.Hint(l.observedRotation(s), time.Now()))
}
