package observe

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/monitor"
	"luavs/engine/schedule"
	"luavs/engine/server"
)

const (
	// freshFor is how long one run answers for all that need it, such as the services of one server.
	freshFor = 250 * time.Millisecond

	// Suspicion may start so many runs of a probe in a row, and then one in two intervals of the server's checks.
	// With the probe of the port, that at most doubles the checks. Slow checks still leave one in maxRefill.
	burst     = 3
	maxRefill = 20 * time.Second

	// Stronger signs may start so many more in a row. Under a hashing scheduler, chance alone makes connections jump
	// often enough to use up the burst.
	reserve = 2

	maxRunning       = 256 // runs of one policy
	rememberedPasses = 4
	slowFactor       = 4 // a run is late when it takes so many times as long as usual
)

// A probeKey is a check of a server, or else the port at an address.
type probeKey struct {
	monitor *monitor.Monitor
	port    netip.AddrPort
}

// A probe is a way to test a server now. Services that have it in common share it.
type probe struct {
	probeKey
	last   *run
	passed time.Time       // when the latest run began that did not fail
	took   recentDurations // of its latest passes
	proven bool            // it has passed at some time
	full   time.Time       // when its budget is whole again
	used   bool            // since the last sweep
}

// A run is one use of a probe.
type run struct {
	probe  *probe
	began  time.Time
	limits health.Limits
	result *checks.Result   // nil: it has not ended
	heard  []*server.Server // for which a refusal was attributed to this run
}

// probesOf returns the probes of a server. Where a rule tolerates the failure of a check, none decides alone.
func (s *Set) probesOf(srv *server.Server, now time.Time) (all []*probe) {
	decl, coversPort := srv.Declared(), false
	for _, m := range srv.Checks() {
		if c := m.OnDemand(now); c != nil && decl.Rule == nil && decl.Combiner == nil {
			all = append(all, s.probeFor(probeKey{monitor: m}))
			coversPort = coversPort || c.ViaService || c.Target(srv.Addr()) == srv.Addr()
		}
	}
	if !coversPort && srv.Service().Observe.Port != nil && srv.Addr().Port() != 0 {
		all = append(all, s.probeFor(probeKey{port: srv.Addr()}))
	}
	return all
}

func (s *Set) probeFor(key probeKey) *probe {
	p := s.probes[key]
	if p == nil {
		p = &probe{probeKey: key, proven: key.monitor != nil}
		s.probes[key] = p
	}
	p.used = true
	return p
}

func (p *probe) fresh(now time.Time) *run {
	if p.last != nil && now.Sub(p.last.began) < freshFor {
		return p.last
	}
	return nil
}

// counts reports whether a failure of the probe would mean something. The port of a server that has never accepted
// it may listen on the VIP alone, or filter the director. That changes when it refuses more than our own probe.
func (p *probe) counts(srv *server.Server, sign Sign, now time.Time) bool {
	return p.proven || sign == Refusal && !p.claimRefusal(srv, now)
}

// claimRefusal attributes a refusal to the fresh run, and reports whether it could. A run causes only one, but each
// service of the server hears it.
func (p *probe) claimRefusal(srv *server.Server, now time.Time) bool {
	r := p.fresh(now)
	if r == nil || slices.Contains(r.heard, srv) {
		return false
	}
	r.heard = append(r.heard, srv)
	return true
}

// spend takes a run out of the budget, and reports whether there was one.
func (p *probe) spend(srv *server.Server, sign Sign, now time.Time) bool {
	refill := maxRefill
	for _, c := range srv.Declared().Checks {
		if every, ok := c.Schedule.(model.Every); ok {
			refill = min(refill, 2*time.Duration(every))
		}
	}
	runs := burst
	if sign > Doubt {
		runs += reserve
	}
	if p.full.Sub(now) > time.Duration(runs-1)*refill {
		return false
	}
	p.full = schedule.Latest(p.full, now).Add(refill)
	return true
}

// notePass remembers how long a pass took.
func (p *probe) notePass(took time.Duration) {
	p.took.add(took, rememberedPasses)
	p.proven = true
}

// start begins a run of a probe for a server, unless a fresh one will do. It returns nil if it cannot.
func (s *Set) start(p *probe, srv *server.Server, now time.Time) *run {
	if r := p.fresh(now); r != nil || s.running >= maxRunning {
		return r
	}
	check, target := srv.Service().Observe.Port, checks.Target{Addr: p.port}
	if p.monitor != nil {
		check, target = p.monitor.PrepareRun(now)
	}
	if check == nil {
		return nil
	}
	r := &run{probe: p, began: now, limits: check.Limits}
	p.last = r
	s.running++
	s.Background(func(ctx context.Context) func() {
		result := monitor.RunCheck(ctx, check, target)
		return func() {
			s.running--
			if ctx.Err() == nil {
				r.end(result)
				s.reviewAll(p, time.Now())
			}
		}
	})
	return r
}

func (r *run) end(result checks.Result) {
	r.result = &result
	if r.hasPassed() {
		r.probe.notePass(result.Took)
	}
	if !r.counts(result.Outcome, result.Cause) {
		r.probe.passed = schedule.Latest(r.probe.passed, r.began)
	}
}

func (r *run) hasPassed() bool { return r.result != nil && isPass(r.result.Outcome) }

// hasFailed reports whether the run has ended without a pass, or is late.
func (r *run) hasFailed(patience time.Duration, now time.Time) bool {
	if r.result == nil {
		return !now.Before(r.lateAt(patience))
	}
	return !r.hasPassed()
}

// wasTooSlow reports whether a run that has not passed got no response, as opposed to a bad one.
func (r *run) wasTooSlow() bool { return r.result == nil || r.result.Cause == checks.Timeout }

func isPass(o checks.Outcome) bool { return o == checks.Pass || o == checks.Degraded }

// counts reports whether the check holds a result against a server. Its fall may be 0 for a cause.
func (r *run) counts(o checks.Outcome, c checks.Cause) bool {
	up := health.Health{State: health.StateUp}
	return o == checks.Fail && (r.probe.monitor == nil || up.Observe(o, c, r.limits) != up)
}

// isRefuted reports whether this run or a later one has ended without a failure.
func (r *run) isRefuted() bool { return !r.probe.passed.Before(r.began) }

// lateAt returns when the run has taken too long.
func (r *run) lateAt(patience time.Duration) time.Time {
	return r.began.Add(max(patience, slowFactor*r.probe.took.median()))
}

// failure returns what the run holds against its server now, or "".
func (r *run) failure(patience time.Duration, now time.Time) string {
	what := "the check"
	if r.probe.monitor == nil {
		what = fmt.Sprintf("a connection to port %d", r.probe.port.Port())
	}
	switch late := r.lateAt(patience); {
	case r.isRefuted():
		return ""
	case r.result != nil:
		return fmt.Sprintf("%s failed: %s", what, r.result.Reason)
	case !now.Before(late) && r.counts(checks.Fail, checks.Timeout):
		return fmt.Sprintf("%s got no response within %v", what, late.Sub(r.began).Round(time.Millisecond))
	}
	return ""
}
