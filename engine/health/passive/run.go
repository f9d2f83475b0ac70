package passive

import (
	"context"
	"fmt"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/clock/pausable"
	"luavs/internal/clock/schedule"
)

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
