package observe

import (
	"context"
	"fmt"
	"maps"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/schedule"
	"luavs/engine/server"
	"luavs/ipvs"
)

const (
	proveEvery = time.Minute      // the port of a server is tried until it has passed once
	strainTime = 20 * time.Second // after the last sign of overload
)

// Env has what a set needs of its loop.
type Env struct {
	Queue *schedule.Queue

	// Background runs work in a goroutine, and then the function that it returns in the loop.
	Background func(work func(ctx context.Context) (done func()))

	// Rotation returns the servers that the decision for the service of a server gives clients. It is empty if that
	// service is not observed.
	Rotation func(of *server.Server) []*server.Server

	// Changed is called when [Set.Verdict] of a server has changed.
	Changed func(*server.Server)
}

// Set has the cases of one policy. Only its loop calls it.
type Set struct {
	Env
	probes    map[probeKey]*probe
	cases     map[*server.Server]*inquiry
	strained  map[ipvs.ServiceKey]time.Time // until when; see noteStrain
	running   int
	spreading bool // suspectSharers runs
}

// NewSet returns a set without cases.
func NewSet(env Env) *Set {
	return &Set{Env: env, probes: map[probeKey]*probe{}, cases: map[*server.Server]*inquiry{}, strained: map[ipvs.ServiceKey]time.Time{}}
}

// Suspect tests a server now, as far as the budget allows.
func (s *Set) Suspect(srv *server.Server, sign Sign, now time.Time) {
	if s.cases[srv] != nil || srv.State() != health.StateUp || !s.hasPeers(srv) {
		return
	}
	if sign != Refusal && s.isStrained(srv, now) {
		return
	}
	var runs []*run
	for _, p := range s.probesOf(srv, now) {
		if !p.counts(srv, sign, now) || p.fresh(now) == nil && !p.spend(srv, sign, now) {
			continue
		}
		if r := s.start(p, srv, now); r != nil {
			runs = append(runs, r)
		}
	}
	if len(runs) > 0 {
		s.open(srv, runs, now)
	}
}

// noteStrain is called when a server and its peer are both too slow for their checks. To spare one of them would overload the
// others sooner, and more checks would add to the load. So for a while, only a refusal casts suspicion.
func (s *Set) noteStrain(srv *server.Server, now time.Time) {
	s.strained[srv.Service().Spec.ServiceKey] = now.Add(strainTime)
}

func (s *Set) isStrained(srv *server.Server, now time.Time) bool {
	return now.Before(s.strained[srv.Service().Spec.ServiceKey])
}

// Checked takes the last results of the scheduled checks of a server. A failure raises suspicion like traffic, and a
// pass counts like that of any run. The votes of other directors do not count: they say nothing about the path from
// this one.
func (s *Set) Checked(srv *server.Server, now time.Time) {
	for _, m := range srv.Checks() {
		r, hasRun := m.OwnRun(now)
		if !hasRun {
			continue
		}
		if r.Cause == checks.Timeout && srv.State() == health.StateUp && s.isStrained(srv, now) {
			s.noteStrain(srv, now)
		}
		if m.IsFalling() && !m.ResultIgnored() {
			s.Suspect(srv, FailedCheck, now)
		} else if isPass(r.Outcome) && m.OnDemand(now) != nil {
			p := s.probeFor(probeKey{monitor: m})
			if began := now.Add(-r.Took); began.After(p.passed) { // each service of the server reports the same run
				p.notePass(r.Took)
				p.passed = began
			}
		}
	}
	if c := s.cases[srv]; c != nil {
		s.review(c, now)
	}
}

// Prepare tries the ports of servers once while they are healthy, and keeps their probes from the next sweep.
func (s *Set) Prepare(rotation []*server.Server, now time.Time) {
	for _, srv := range rotation {
		for _, p := range s.probesOf(srv, now) {
			isDue := p.last == nil || now.Sub(p.last.began) >= proveEvery
			if !p.proven && isDue && s.running < maxRunning/2 && len(rotation) > 1 {
				s.start(p, srv, now)
			}
		}
	}
}

// Sweep forgets the probes that were not used since the last call.
func (s *Set) Sweep(now time.Time) {
	maps.DeleteFunc(s.strained, func(_ ipvs.ServiceKey, until time.Time) bool { return now.After(until) })
	maps.DeleteFunc(s.probes, func(_ probeKey, p *probe) bool { return !p.used })
	for _, p := range s.probes {
		p.used = false
	}
}

// Reloaded drops the cases that wait for runs, which a reload cancels. Suspects stay.
func (s *Set) Reloaded() {
	for _, c := range s.cases {
		if c.verdict.Reason == "" {
			s.close(c)
		}
	}
	for _, p := range s.probes {
		if p.last != nil && p.last.result == nil {
			p.last = nil
		}
	}
}

// Hint says why the servers of a rotation cannot be tested fully; empty if they can.
func (s *Set) Hint(rotation []*server.Server, now time.Time) string {
	if len(rotation) > 0 && s.isStrained(rotation[0], now) {
		return "observe counts only refused connections for now, because several servers are too slow for their checks"
	}
	for _, srv := range rotation {
		probes := s.probesOf(srv, now)
		if len(probes) == 0 {
			return fmt.Sprintf("observe has no check that it can run for %s; add a network check with an interval", srv.Name())
		}
		if p := probes[len(probes)-1]; !p.proven && p.last != nil && p.last.result != nil {
			return fmt.Sprintf(`observe cannot test the port of %s (%s); add a check with via = "service"`, srv.Name(), p.last.result.Reason)
		}
	}
	return ""
}
