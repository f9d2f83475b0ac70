package monitor

import (
	"context"
	"fmt"
	"sync"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/pausable"
)

// A tracked check monitors the director itself instead of a real server, for example to decide whether the director may
// hold a virtual IP. See [config.Track].

// stuckGrace is how long after its timeout a run of a tracked check is abandoned. It must exceed termGrace in package
// checks/program, the two seconds between SIGTERM and SIGKILL, or a program that is being killed would count as stuck.
const stuckGrace = 3 * time.Second

// stuckRuns holds the monitors whose last run was abandoned and has not returned yet. That can happen because a read
// from a hanging file system cannot be interrupted. It is safe for concurrent use.
type stuckRuns struct{ monitors sync.Map }

// run runs the probe of a check under [stuckRuns.watch].
func (s *stuckRuns) run(ctx context.Context, m *Monitor, decl *model.Check, target check.Target) check.Result {
	ctx = pausable.With(ctx, pausable.For(decl.Probe))
	return s.watch(ctx, m, decl, func(ctx context.Context) check.Result { return runProbe(ctx, decl, target) })
}

// A stage is the probe or the evaluator of one run.
type stage func(context.Context) check.Result

// watch runs a stage. For a tracked check it returns a failure even if the stage never returns. Until that stage has
// returned, further ones fail without starting, so that blocked goroutines do not pile up.
func (s *stuckRuns) watch(ctx context.Context, m *Monitor, decl *model.Check, run stage) check.Result {
	if !decl.Tracked {
		return run(ctx)
	}
	if _, isStuck := s.monitors.Load(m); isStuck {
		return stuckResult(decl)
	}

	// The wait does not end with ctx. The probe gets ctx itself, and a cancelled program has to exit before the next
	// run starts or the daemon stops. A stuck probe delays either by no more than the limit.
	ended := make(chan check.Result, 1)
	limit := decl.Timeout + stuckGrace
	patience, cancel := pausable.WithTimeout(context.WithoutCancel(ctx), limit, context.DeadlineExceeded)
	defer cancel()
	go func() { ended <- run(ctx) }()
	select {
	case result := <-ended:
		return result
	case <-patience.Done():
	}

	// The probe cannot be stopped, so the monitor counts as stuck until the probe returns by itself.
	s.monitors.Store(m, true)
	go func() {
		<-ended
		s.monitors.Delete(m)
	}()
	result := stuckResult(decl)
	result.Took = limit
	result.Waited = pausable.Of(ctx).Waited()
	return result
}

func stuckResult(decl *model.Check) check.Result {
	return check.Result{
		Outcome: check.Fail,
		Cause:   check.Timeout,
		Reason:  fmt.Sprintf("no answer within %v (the check is stuck)", decl.Timeout),
	}
}
