package passive

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/clock/pausable"
	"luavs/internal/clock/schedule"
)

// A probe tests a server on demand, and a token bucket limits how often a [Sign] starts it. A run counts against the server
// if it fails or is late, until a later one finds no fault.

// reuseWindow is how long after its start a run of a probe is reused instead of starting another. A server that fails
// in many services at the same time is thus tested only once.
const reuseWindow = 250 * time.Millisecond

// Clients must not be able to cause a storm of checks, so each probe has a token bucket, and each run takes a token.
const (
	// burst is the size of the bucket.
	burst = 3

	// reserve is the number of further tokens for signs that are stronger than a Doubt. With a hashing scheduler,
	// chance alone makes connection counts jump often enough to use up the burst.
	reserve = 2

	// A token returns after refillIntervals intervals of the server's checks, or after maxRefill if that is sooner. The
	// runs of a check and of the port probe together thus at most double the load of the scheduled checks.
	refillIntervals = 2
	maxRefill       = 20 * time.Second
)

// A probeKey identifies a probe. Exactly one of its fields is set.
type probeKey struct {
	// monitor is set if the probe runs one of the server's health checks.
	monitor *monitor.Monitor

	// port is set if the probe opens a TCP connection to the server's own address and port.
	port netip.AddrPort
}

func (k probeKey) isPortProbe() bool { return k.monitor == nil }

// A probe is a way to test a server on demand. Services that have the same check or address share the probe.
type probe struct {
	probeKey

	// lastRun is nil if the probe has not run yet.
	lastRun *run

	// clearedAt is the start time of the latest run or scheduled check that found no fault. It refutes all failures of
	// runs that began no later.
	clearedAt time.Time

	passDurations recentDurations

	// isProven is true if the probe is known to pass while the server is healthy. That always holds for a health check.
	// A port probe must pass once, because a healthy server may listen only on the VIP, or filter the director.
	isProven bool

	// refilledAt is when the token bucket will be full again.
	refilledAt time.Time

	// isUsed is true if the probe was looked up since the last call of [Set.Sweep].
	isUsed bool
}

// probesOf returns the probes of a server: its checks that can run on demand, and the port probe unless one of those
// checks covers the port.
func (s *Set) probesOf(srv *server.Server, now time.Time) []*probe {
	var probes []*probe
	isPortCovered := false
	for _, m := range srv.Checks() {
		check := m.OnDemand(now)
		if check == nil || !isProbe(srv, check) {
			continue
		}
		probes = append(probes, s.probeFor(probeKey{monitor: m}))
		if check.ViaService || check.Target(srv.Addr()) == srv.Addr() {
			isPortCovered = true
		}
	}

	canProbePort := srv.Service().Observe.Port != nil && srv.Addr().Port() != 0
	if canProbePort && !isPortCovered {
		probes = append(probes, s.probeFor(probeKey{port: srv.Addr()}))
	}
	return probes
}

// isProbe reports whether one of the checks of a server can test it on demand. Where a rule or a function combines the
// checks, the failure of a single one may be tolerable, so none can.
func isProbe(srv *server.Server, check *model.Check) bool {
	declared := srv.Declared()
	eachCheckDecides := declared.Rule == nil && declared.Combiner == nil
	return eachCheckDecides && srv.Service().Observe.MayRepeat(check)
}

// HasCheckToRepeat reports whether any check of a server can test it on demand.
func HasCheckToRepeat(srv *server.Server) bool {
	return slices.ContainsFunc(srv.Declared().Checks, func(c model.Check) bool { return isProbe(srv, &c) })
}

// probeFor returns the probe with a key, and creates it if necessary.
func (s *Set) probeFor(key probeKey) *probe {
	p := s.probes[key]
	if p == nil {
		p = &probe{probeKey: key, isProven: !key.isPortProbe()}
		s.probes[key] = p
	}
	p.isUsed = true
	return p
}

// reusableRun returns the last run if it began within reuseWindow, and nil otherwise.
func (p *probe) reusableRun(now time.Time) *run {
	if p.lastRun != nil && now.Sub(p.lastRun.began) < reuseWindow {
		return p.lastRun
	}
	return nil
}

// admit reports whether a sign justifies a run of the probe. Unless a recent run can be reused, that costs a token.
func (p *probe) admit(srv *server.Server, sign Sign, now time.Time) bool {
	if !p.isProven {
		// The failure of an unproven port probe means something only if the server has refused a client too.
		if sign != Refusal {
			return false
		}
		wasOurOwn := p.claimRefusal(srv, now)
		if wasOurOwn {
			return false
		}
	}
	if p.reusableRun(now) != nil {
		return true
	}
	return p.takeToken(srv, sign, now)
}

// claimRefusal attributes a refused connection to the probe's own run, and reports whether it could. A run causes only
// one refusal, but each service that has the server gets a signal for it.
func (p *probe) claimRefusal(srv *server.Server, now time.Time) bool {
	r := p.reusableRun(now)
	if r == nil || slices.Contains(r.refusalClaimedFor, srv) {
		return false
	}
	r.refusalClaimedFor = append(r.refusalClaimedFor, srv)
	return true
}

// takeToken takes a token from the bucket, and reports whether there was one.
func (p *probe) takeToken(srv *server.Server, sign Sign, now time.Time) bool {
	refill := maxRefill
	for _, check := range srv.Declared().Checks {
		if interval, ok := check.Schedule.(schedule.Every); ok {
			refill = min(refill, refillIntervals*time.Duration(interval))
		}
	}

	capacity := burst
	if sign > Doubt {
		capacity += reserve
	}

	// The bucket is stored as the time at which it will be full, and each token taken moves that time by refill. The
	// bucket is empty if that time would be more than capacity refills away.
	refilledAt := schedule.Latest(p.refilledAt, now).Add(refill)
	if refilledAt.Sub(now) > time.Duration(capacity)*refill {
		return false
	}
	p.refilledAt = refilledAt
	return true
}

func (p *probe) recordPass(took time.Duration) {
	p.passDurations.add(took)
	p.isProven = true
}

// recordScheduledPass records a pass of the probe's check in its regular schedule. Each service that shares the check
// reports the same pass, and it counts only once.
func (p *probe) recordScheduledPass(took time.Duration, ended time.Time) {
	began := ended.Add(-took)
	if began.After(p.clearedAt) {
		p.recordPass(took)
		p.clearedAt = began
	}
}

const (
	// maxRunning limits the concurrent runs of one policy.
	maxRunning = 256

	// slowFactor is how many times as long as usual, or as on a peer, a run may take before it is late.
	slowFactor = 4
)

// A run is one execution of a probe, which is an on-demand test of a server.
//
// Several methods take a patience. That is the time that a run may always take without being late.
type run struct {
	probe  *probe
	began  time.Time
	clock  *pausable.Clock
	limits model.HealthLimits

	// result is nil while the run is pending.
	result *check.Result

	// refusalClaimedFor lists the servers whose Refusal signal was attributed to this run, and not to a client.
	refusalClaimedFor []*server.Server
}

// startRun starts a run of a probe for a server, or reuses one that has just begun. It returns nil if too many runs
// are pending, or if the check cannot run now.
func (s *Set) startRun(p *probe, srv *server.Server, now time.Time) *run {
	if r := p.reusableRun(now); r != nil {
		return r
	}
	if s.running >= maxRunning {
		return nil
	}

	decl := srv.Service().Observe.Port
	target := check.Target{Addr: p.port}
	if !p.isPortProbe() {
		decl, target = p.monitor.PrepareRun(now)
	}
	if decl == nil {
		return nil
	}

	r := &run{probe: p, began: now, clock: pausable.For(decl.Probe), limits: decl.Limits}
	p.lastRun = r
	s.running++
	s.Background(func(ctx context.Context) func() {
		result := monitor.RunCheck(pausable.With(ctx, r.clock), decl, target)
		return func() {
			s.running--
			if ctx.Err() != nil {
				return // A reload has cancelled the run, so its result says nothing about the server.
			}
			r.finish(result)
			s.advanceUsersOf(p, time.Now())
		}
	})
	return r
}

func (r *run) finish(result check.Result) {
	r.result = &result
	if r.hasPassed() {
		r.probe.recordPass(result.Took)
	}
	if !r.countsAsFault(result.Outcome, result.Cause) {
		r.probe.clearedAt = schedule.Latest(r.probe.clearedAt, r.began)
	}
}

func isPass(o check.Outcome) bool { return o == check.Pass || o == check.Degraded }

func (r *run) isPending() bool { return r.result == nil }

func (r *run) hasPassed() bool { return !r.isPending() && isPass(r.result.Outcome) }

func (r *run) hasEndedWithoutPass() bool { return !r.isPending() && !r.hasPassed() }

func (r *run) hasTimedOut() bool { return !r.isPending() && r.result.Cause == check.Timeout }

// isUnanswered reports whether the server has not responded to the run, as opposed to responding badly.
func (r *run) isUnanswered() bool { return r.isPending() || r.hasTimedOut() }

// isRefuted reports whether this run or a later one of the same probe has found no fault.
func (r *run) isRefuted() bool { return !r.probe.clearedAt.Before(r.began) }

// allowance returns how long a run may take. It goes by the median of the latest passes, because a single
// pass is often slow only because the director was busy, as when it rereads a large table.
func (r *run) allowance(patience time.Duration) time.Duration {
	return max(patience, slowFactor*r.probe.passDurations.median())
}

// lateAt returns when a pending run has taken too long. Time in which it waits for its policy does not count.
func (r *run) lateAt(patience time.Duration) time.Time {
	return r.began.Add(r.allowance(patience) + r.clock.Waited())
}

func (r *run) isLate(patience time.Duration, now time.Time) bool {
	return r.isPending() && !now.Before(r.lateAt(patience))
}

// isFailing reports whether the run has ended without a pass, or is late.
func (r *run) isFailing(patience time.Duration, now time.Time) bool {
	return r.hasEndedWithoutPass() || r.isLate(patience, now)
}

// countsAsFault reports whether a result counts against the server. A policy can make a check ignore a cause, such as
// timeouts, by setting the number of failures needed (fall) to 0 for that cause.
func (r *run) countsAsFault(outcome check.Outcome, cause check.Cause) bool {
	if outcome != check.Fail {
		return false
	}
	if r.probe.isPortProbe() {
		return true
	}

	// The failure counts if it would move a healthy check towards down.
	up := model.Health{State: model.StateUp}
	return up.Observe(outcome, cause, r.limits) != up
}

// showsFault reports whether the run is evidence against its server now.
func (r *run) showsFault(patience time.Duration, now time.Time) bool {
	if r.isRefuted() {
		return false
	}
	if r.isPending() {
		return r.isLate(patience, now) && r.countsAsFault(check.Fail, check.Timeout)
	}

	// If the run had ended without a fault, finish would have advanced clearedAt, and isRefuted would be true.
	return true
}

// describeFault returns the reason for a suspension, for a run that shows a fault.
func (r *run) describeFault(patience time.Duration) string {
	subject := "the check"
	if r.probe.isPortProbe() {
		subject = fmt.Sprintf("a connection to port %d", r.probe.port.Port())
	}
	if r.isPending() {
		allowed := r.allowance(patience)
		return fmt.Sprintf("%s got no response within %v", subject, allowed.Round(time.Millisecond))
	}
	return fmt.Sprintf("%s failed: %s", subject, r.result.Reason)
}

// maxRecentDurations is how many measurements are kept. With four, the median ignores one slow measurement, but follows
// two.
const maxRecentDurations = 4

// recentDurations holds how long the latest passes of a check took, oldest first.
type recentDurations []time.Duration

// add appends a measurement, and drops the oldest one if the list is full.
func (r *recentDurations) add(d time.Duration) {
	if len(*r) == maxRecentDurations {
		*r = slices.Delete(*r, 0, 1)
	}
	*r = append(*r, d)
}

// median returns the middle measurement, or the longer of the two in the middle. It is zero if there is none.
func (r recentDurations) median() time.Duration {
	if len(r) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(r))
	return sorted[len(sorted)/2]
}

// longest returns the longest measurement, or zero if there is none.
func (r recentDurations) longest() time.Duration {
	if len(r) == 0 {
		return 0
	}
	return slices.Max(r)
}
