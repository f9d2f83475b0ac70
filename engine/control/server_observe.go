package control

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/monitor"
	"luavs/engine/health/passive"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/plan"
)

// observing is the state of a loop's passive health checks, which the field "observe" configures. Package
// passive finds the servers that fail between two scheduled checks. This file suspends them, which gives them weight 0.
type observing struct {
	*passive.Set
	services *serviceSet
	monitors *monitor.Set

	// traffic delivers the signals about the services in watched.
	traffic *passive.Subscription
	watched map[ipvs.ServiceKey]*model.Observe

	// withSuspects has the services in which a server is suspended.
	withSuspects map[*service]bool

	// notSuspended has the servers that only a limit saves from a suspension.
	notSuspended map[*service]reason.ByServer
}

func (l *loop) newObserving(watcher *passive.Watcher) *observing {
	o := &observing{
		services: &l.services, monitors: l.monitors, traffic: watcher.Subscribe(),
		withSuspects: map[*service]bool{}, notSuspended: map[*service]reason.ByServer{},
	}
	o.Set = passive.NewSet(passive.Env{
		Queue:      &l.queue,
		Background: l.inBackground,
		Rotation: func(of *server.Server) []*server.Server {
			return o.rotationOf(l.services.serviceOf(of))
		},
		HasPeers: o.hasPeers,
		Changed: func(srv *server.Server) {
			// A suspension is applied on top of the policy's decision, so the policy is not called again.
			if s := l.services.serviceOf(srv); s != nil {
				l.changes.add(s, rotationChanged)
			}
		},
	})
	return o
}

// Suspect casts suspicion on a real server as if it had refused a client. If its service has passive health checks,
// they test the server immediately. It returns an error if no policy declares the service.
func (e *Engine) Suspect(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error {
	signal := passive.Signal{Service: key, Server: addr, Sign: passive.Refusal}
	return e.do(ctx, func(loops loopSet) error {
		for _, l := range loops {
			if !slices.Contains(l.declares, key) {
				continue
			}
			return l.doBeforeCycle(ctx, func() error {
				l.observing.handleSignal(signal)
				return nil
			})
		}
		return fmt.Errorf("suspect %v: no policy declares %v", addr, key)
	})
}

// isObserved reports whether the service has passive health checks, and is of a kind for which they work.
func (s *service) isObserved() bool {
	return s.decl.Observe != nil && hostcheck.CanObserve(s.decl.Spec)
}

// needsTrafficWatched reports whether the traffic of the service is worth watching. Unless the policy has asked for
// passive health checks, it is not if they could never suspend a server.
func (s *service) needsTrafficWatched() bool {
	if !s.isObserved() {
		return false
	}
	if s.decl.Observe.IsRequested() {
		return true
	}
	servers := s.roster.Listed()
	return len(servers) > 1 && slices.ContainsFunc(servers, passive.HasCheckToRepeat)
}

// declare adapts the passive health checks to a newly loaded configuration.
func (o *observing) declare() {
	o.watchTraffic()
	o.Reloaded()
}

// watchTraffic subscribes to the signals about the services that need them now.
func (o *observing) watchTraffic() {
	o.watched = map[ipvs.ServiceKey]*model.Observe{}
	for key, s := range o.services.declared {
		if s.needsTrafficWatched() {
			o.watched[key] = s.decl.Observe
		}
	}
	o.traffic.Watch(o.watched)
}

// rotationOf returns the servers to which the policy's last decision for a service gives a weight above 0, as far as
// they may be suspended. It returns none if the service is nil, or if no server of it may be suspended now.
func (o *observing) rotationOf(s *service) []*server.Server {
	if !o.maySuspendIn(s) {
		return nil
	}
	var rotation []*server.Server
	for _, member := range s.members {
		if srv := s.observedServer(member); srv != nil {
			rotation = append(rotation, srv)
		}
	}
	return rotation
}

// hasPeers reports whether [observing.rotationOf] has a server and another one, without listing them all.
func (o *observing) hasPeers(srv *server.Server) bool {
	s := o.services.serviceOf(srv)
	if !o.maySuspendIn(s) {
		return false
	}
	own, _ := plan.Find(s.members, srv.Addr())
	isPeer := func(d ipvs.Destination) bool { return d.Addr != own.Addr && s.observedServer(d) != nil }
	return s.observedServer(own) == srv && slices.ContainsFunc(s.members, isPeer)
}

func (o *observing) maySuspendIn(s *service) bool {
	// While the director is cut off from the network, a failed check says nothing about a server.
	return s != nil && s.isObserved() && s.isSettled() && !s.removing && !o.monitors.IsIsolated()
}

// observedServer returns the server of a member, or nil if it has no weight. It is also nil for a server that is meant
// to get clients although it fails its checks, because of a force or because the service fails open.
func (s *service) observedServer(member ipvs.Destination) *server.Server {
	srv := s.server(member.Addr)
	if srv == nil || member.Weight == 0 {
		return nil
	}
	isKeptByFailOpen := s.failingOpen && srv.StillResponds()
	if srv.IsForced() || isKeptByFailOpen {
		return nil
	}
	return srv
}

// takeSignals handles the signals that the traffic has produced since the last call.
func (o *observing) takeSignals() {
	signals := o.traffic.Take()
	for signal := range signals {
		o.handleSignal(signal)
	}
}

// handleSignal has the server of a signal tested, unless the server or its service has been removed in the meantime.
func (o *observing) handleSignal(signal passive.Signal) {
	s := o.services.declared[signal.Service]
	if s == nil {
		return
	}
	srv := s.server(signal.Server)
	if srv == nil {
		return
	}
	if signal.Sign == passive.HandshakeDue {
		o.Handshake(srv, time.Now())
	} else {
		o.Suspect(srv, signal.Sign, time.Now())
	}
}

// refresh periodically follows the servers that sources have added or removed. It prepares the probes of the servers in
// rotation, and forgets those of all other servers.
func (o *observing) refresh(now time.Time) {
	o.watchTraffic()
	for key := range o.watched {
		rotation := o.rotationOf(o.services.declared[key])
		o.Prepare(rotation, now)
	}
	o.Sweep(now)
}

// chooseSuspects begins and ends the suspensions in a service. It runs after the policy's decision and changes nothing
// that the policy function sees, so a suspension never breaks a quorum or brings in a sorry server.
func (o *observing) chooseSuspects(s *service) {
	delete(o.notSuspended, s)
	hasSuspects := o.withSuspects[s] || slices.ContainsFunc(s.roster.Listed(), o.HasVerdict)
	if !hasSuspects && !s.decl.Observe.IsRequested() {
		return
	}
	now := time.Now()
	rotation := o.rotationOf(s)
	o.Prepare(rotation, now)

	chosen, spared := o.selectSuspects(s, rotation, now)
	if len(spared) > 0 {
		o.notSuspended[s] = spared
	}
	for _, srv := range s.roster.Listed() {
		isSuspended := srv.Suspension() != model.Suspension{}
		switch {
		case chosen[srv] && !isSuspended:
			o.suspend(s, srv)
		case isSuspended && !chosen[srv]:
			o.endSuspension(s, srv, rotation)
		}
	}

	if len(chosen) > 0 {
		o.withSuspects[s] = true
	} else {
		delete(o.withSuspects, s)
	}
}

// selectSuspects returns the servers of a rotation that get weight 0. They are those that have failed their tests, as
// far as the limits of the service allow. The second result says which limit spares each of the others.
func (o *observing) selectSuspects(
	s *service, rotation []*server.Server, now time.Time,
) (map[*server.Server]bool, reason.ByServer) {
	if !slices.ContainsFunc(rotation, o.HasVerdict) {
		return nil, nil
	}

	view := s.newView()
	var candidates []passive.Candidate
	for _, srv := range rotation {
		member, _ := plan.Find(s.members, srv.Addr())
		// A server that is out only because it is suspended counts as up, since this call decides its suspension anew.
		assessment := view.Assess(srv.Addr())
		candidates = append(candidates, passive.Candidate{
			Weight:  weightTowards(s.floor(), view, member),
			IsUp:    assessment.Dependable || assessment.OnlySuspect,
			Verdict: o.Verdict(srv),
		})
	}

	facts := s.facts()
	facts.Now = now
	limits := passive.Limits{Percent: s.decl.Observe.Percent, Floor: s.floor(), Room: facts.RoomToChange(len(rotation))}

	selected, limited := passive.Select(candidates, limits)
	chosen := map[*server.Server]bool{}
	for _, i := range selected {
		chosen[rotation[i]] = true
	}
	spared := reason.ByServer{}
	for i, limit := range limited {
		spared[rotation[i].Addr()] = limit.With(candidates[i].Verdict.Reason)
	}
	return chosen, spared
}

func (o *observing) suspend(s *service, srv *server.Server) {
	verdict := o.Verdict(srv)
	srv.SetSuspension(verdict)
	s.history.Suspensions++
	s.env.log.Info("server suspect; it has weight 0 until a check passes",
		"service", s.decl.Name, "server", srv.Name(), "reason", verdict.Reason)
	s.env.events.record(event{
		kind: model.EventSuspect, service: s, server: srv, old: srv.State(), reason: verdict.Reason,
	})
}

// endSuspension gives a server its weight back. It reports that only if the server is up and its service stays, because
// the server gets no clients otherwise.
func (o *observing) endSuspension(s *service, srv *server.Server, rotation []*server.Server) {
	srv.SetSuspension(model.Suspension{})
	isInRotation := slices.Contains(rotation, srv)
	if !isInRotation {
		o.Dismiss(srv)
	}
	if srv.State() != model.StateUp || s.removing {
		return
	}

	var reason string
	switch {
	case !s.isObserved():
		reason = "observe no longer applies"
	case !isInRotation || o.HasVerdict(srv):
		reason = "the rotation has changed"
	default:
		reason = "it has passed a check"
	}
	s.env.log.Info("server no longer suspect", "service", s.decl.Name, "server", srv.Name(), "reason", reason)
	s.env.events.record(event{kind: model.EventTrusted, service: s, server: srv, old: srv.State(), reason: reason})
}

// hintFor tells the operator why passive health checks cannot help a service at present. It is empty if they can.
func (o *observing) hintFor(s *service) string {
	if !s.isObserved() || !s.decl.Observe.IsRequested() {
		return ""
	}
	now := time.Now()
	rotation := o.rotationOf(s)
	return cmp.Or(o.traffic.Problem(), o.Hint(rotation, now))
}
