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

// observing is the state of a loop's passive health checks, which a policy enables with the field "observe". Package
// passive finds the servers that fail between two scheduled checks. This file suspends them, which gives them weight 0.
type observing struct {
	*passive.Set
	services *serviceSet
	monitors *monitor.Set

	// traffic delivers the signals about the services whose keys are in observed.
	traffic  *passive.Subscription
	observed []ipvs.ServiceKey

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

// isObserved reports whether the service asks for passive health checks, and is of a kind for which they work.
func (s *service) isObserved() bool {
	return s.decl.Observe != nil && hostcheck.CanObserve(s.decl.Spec)
}

// declare adapts the passive health checks to a newly loaded configuration.
func (o *observing) declare() {
	var keys []ipvs.ServiceKey
	wantsHandshakes := map[ipvs.ServiceKey]bool{}
	for key, s := range o.services.declared {
		if s.isObserved() {
			keys = append(keys, key)
			wantsHandshakes[key] = s.decl.Observe.Handshake != nil
		}
	}
	o.observed = keys
	o.traffic.Watch(keys, wantsHandshakes)
	o.Reloaded()
}

// rotationOf returns the servers to which the policy's last decision for a service gives a weight above 0,
// except forced ones. It returns none if the service is nil, or if no server of it may be suspended now.
func (o *observing) rotationOf(s *service) []*server.Server {
	if s == nil || !s.isObserved() {
		return nil
	}
	if !s.isSettled() || s.removing {
		return nil
	}
	// While the director is cut off from the network, a failed check says nothing about a server.
	if o.monitors.IsIsolated() {
		return nil
	}

	var rotation []*server.Server
	for _, member := range s.members {
		srv := s.server(member.Addr)
		if srv != nil && member.Weight > 0 && !srv.IsForced() {
			rotation = append(rotation, srv)
		}
	}
	return rotation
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

// refresh periodically prepares the probes of the servers in rotation, and forgets those of all other servers.
func (o *observing) refresh(now time.Time) {
	for _, key := range o.observed {
		rotation := o.rotationOf(o.services.declared[key])
		o.Prepare(rotation, now)
	}
	o.Sweep(now)
}

// chooseSuspects begins and ends the suspensions in a service. It runs after the policy's decision and changes nothing
// that the policy function sees, so a suspension never breaks a quorum or brings in a sorry server.
func (o *observing) chooseSuspects(s *service) {
	delete(o.notSuspended, s)
	if s.decl.Observe == nil && !o.withSuspects[s] {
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
		assessment := view.Assess(srv.Addr())
		// A server that is out only because it is suspended counts as up, since this call decides its suspension anew.
		isOnlySuspended := assessment.Suspect && !assessment.Failed
		candidates = append(candidates, passive.Candidate{
			Weight:  weightTowards(s.floor(), view, member),
			IsUp:    assessment.Dependable || isOnlySuspended,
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
	if !s.isObserved() {
		return ""
	}
	now := time.Now()
	rotation := o.rotationOf(s)
	return cmp.Or(o.traffic.Problem(), o.Hint(rotation, now))
}
