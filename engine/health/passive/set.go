package passive

import (
	"context"
	"fmt"
	"maps"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

const (
	// proveInterval is how often the port of a server is probed until it has passed once.
	proveInterval = time.Minute

	// overloadTime is how long a service counts as overloaded after the last sign of overload.
	overloadTime = 20 * time.Second
)

// Env connects a [Set] to the event loop of its policy.
type Env struct {
	// Queue holds the timers of the loop.
	Queue *schedule.Queue

	// Background runs work in a goroutine, and then runs the function that work returns in the loop.
	Background func(work func(ctx context.Context) (done func()))

	// Rotation returns the servers that the policy has chosen to get clients in the service of a server, including
	// suspects. It returns none if that service is not observed.
	Rotation func(of *server.Server) []*server.Server

	// HasPeers reports whether a server is in its Rotation, and not alone. Its cost must not grow with the service.
	HasPeers func(*server.Server) bool

	// Changed is called when [Set.Verdict] of a server has changed.
	Changed func(*server.Server)
}

// A Set tests the servers of one policy whose traffic looks wrong, and holds the resulting verdicts. Only the event
// loop of that policy may call its methods.
type Set struct {
	Env
	probes     map[probeKey]*probe
	inquiries  map[*server.Server]*inquiry
	handshakes map[*server.Server]*handshakeHistory

	// overloadedUntil says until when a service counts as overloaded; see [Set.recordOverload].
	overloadedUntil map[ipvs.ServiceKey]time.Time

	// running counts the pending runs of all probes.
	running int

	// isSpreading is true during a call of suspectInOtherServices.
	isSpreading bool
}

// NewSet returns a set in which no server is suspect.
func NewSet(env Env) *Set {
	return &Set{
		Env:             env,
		probes:          map[probeKey]*probe{},
		inquiries:       map[*server.Server]*inquiry{},
		handshakes:      map[*server.Server]*handshakeHistory{},
		overloadedUntil: map[ipvs.ServiceKey]time.Time{},
	}
}

// Suspect opens an inquiry, which tests a server immediately. The server keeps its clients unless that inquiry reaches
// a verdict. Suspect does nothing if the server has an inquiry already, is not up, has no peer to be compared with, or
// has been tested too often lately. In an overloaded service, it acts only on a refused connection.
func (s *Set) Suspect(srv *server.Server, sign Sign, now time.Time) {
	if s.inquiries[srv] != nil {
		return
	}
	if srv.State() != model.StateUp || !s.HasPeers(srv) {
		return
	}
	if sign != Refusal && s.isOverloaded(srv, now) {
		return
	}

	var runs []*run
	for _, p := range s.probesOf(srv, now) {
		admitted := p.admit(srv, sign, now)
		if !admitted {
			continue
		}
		r := s.startRun(p, srv, now)
		if r != nil {
			runs = append(runs, r)
		}
	}
	if len(runs) > 0 {
		s.open(srv, runs, now)
	}
}

// recordOverload records that the service of a server has several servers that are too slow for their checks.
// Suspending one would overload the others sooner, and more checks would add to the load. So for overloadTime, only a
// refused connection casts suspicion in that service.
func (s *Set) recordOverload(srv *server.Server, now time.Time) {
	s.overloadedUntil[srv.Service().Spec.ServiceKey] = now.Add(overloadTime)
}

func (s *Set) isOverloaded(srv *server.Server, now time.Time) bool {
	return now.Before(s.overloadedUntil[srv.Service().Spec.ServiceKey])
}

// Checked examines those scheduled checks of a server that have just ended. A failure raises suspicion, and a
// pass refutes earlier failures of the same check. The votes of other directors do not count, because they say nothing
// about the network path from this one.
func (s *Set) Checked(srv *server.Server, now time.Time) {
	for _, m := range srv.Checks() {
		result, hasRun := m.OwnRun(now)
		if !hasRun {
			continue
		}

		// A timeout of a scheduled check cannot begin an overload, but it prolongs one.
		isStillSlow := result.Cause == check.Timeout && srv.State() == model.StateUp
		if isStillSlow && s.isOverloaded(srv, now) {
			s.recordOverload(srv, now)
		}

		declared := m.OnDemand(now)
		switch {
		case m.IsFalling() && !m.ResultIgnored() && !isLeftToFall(srv, result):
			s.Suspect(srv, FailedCheck, now)
		case isPass(result.Outcome) && declared != nil && isProbe(srv, declared):
			s.probeFor(probeKey{monitor: m}).recordScheduledPass(result.Took, now)
		}
	}
	if q := s.inquiries[srv]; q != nil {
		s.advance(q, now)
	}
}

// Prepare probes the ports of servers while they are healthy, so that a later failure of the probe means something.
// It also keeps the probes of these servers from being dropped by the next [Set.Sweep].
func (s *Set) Prepare(rotation []*server.Server, now time.Time) {
	hasPeers := len(rotation) > 1
	for _, srv := range rotation {
		for _, p := range s.probesOf(srv, now) {
			if p.isProven || !hasPeers {
				continue
			}
			isDue := p.lastRun == nil || now.Sub(p.lastRun.began) >= proveInterval
			leavesRoomForInquiries := s.running < maxRunning/2
			if isDue && leavesRoomForInquiries {
				s.startRun(p, srv, now)
			}
		}
	}
}

// Sweep forgets the probes that were not used since the last call, old handshakes, and overloads that are over.
func (s *Set) Sweep(now time.Time) {
	maps.DeleteFunc(s.handshakes, func(_ *server.Server, h *handshakeHistory) bool { return h.isStale(now) })
	maps.DeleteFunc(s.overloadedUntil, func(_ ipvs.ServiceKey, until time.Time) bool { return now.After(until) })
	maps.DeleteFunc(s.probes, func(_ probeKey, p *probe) bool { return !p.isUsed })
	for _, p := range s.probes {
		p.isUsed = false
	}
}

// Reloaded forgets the pending runs, which a reload cancels, and the inquiries that wait for them. Verdicts remain.
func (s *Set) Reloaded() {
	for _, q := range s.inquiries {
		if !q.hasVerdict() {
			s.close(q)
		}
	}
	for _, p := range s.probes {
		if p.lastRun != nil && p.lastRun.isPending() {
			p.lastRun = nil
		}
	}
}

// Hint tells the operator why the servers of a rotation cannot be tested fully. It is empty if they can.
func (s *Set) Hint(rotation []*server.Server, now time.Time) string {
	if len(rotation) > 0 && s.isOverloaded(rotation[0], now) {
		return "observe counts only refused connections for now, because several servers are too slow for their checks"
	}
	for _, srv := range rotation {
		probes := s.probesOf(srv, now)
		if len(probes) == 0 {
			return fmt.Sprintf("observe has no check that it can run for %s; add a network check with an interval",
				srv.Name())
		}
		for _, p := range probes {
			hasResult := p.lastRun != nil && !p.lastRun.isPending()
			if hasResult && !p.isProven {
				return fmt.Sprintf(`observe cannot test the port of %s (%s); add a check with via = "service"`,
					srv.Name(), p.lastRun.result.Reason)
			}
		}
	}
	return ""
}
