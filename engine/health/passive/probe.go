package passive

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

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
