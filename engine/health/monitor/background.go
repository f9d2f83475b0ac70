package monitor

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/pausable"
)

// A check that the poller cannot run gets a goroutine. A reload cancels that run unless the check is built in, and a run
// of a tracked check fails if it does not return in time.

// runInBackground runs a check in a goroutine of its own, and handles the result in the event loop.
func (s *Set) runInBackground(m *Monitor, target check.Target) {
	check := withTimeout(m.check, m.timeout())
	startedIn := s.generation
	m.hasGoroutine = true

	var ownCtx context.Context
	if m.hasLastingRun {
		ownCtx = s.lasting.newContext(m)
	}

	s.Background(func(policyCtx context.Context) func() {
		growStack()
		ctx := cmp.Or(ownCtx, policyCtx)
		result := s.stuck.run(ctx, m, check, target)
		return func() { s.backgroundRunEnded(m, result, startedIn) }
	})
}

// backgroundRunEnded discards the result of a run that a reload has cancelled, but still passes on its slot.
func (s *Set) backgroundRunEnded(m *Monitor, result check.Result, startedIn *generation) {
	m.hasGoroutine = false
	now := time.Now()
	if startedIn != s.generation && !m.hasLastingRun {
		s.startNext(now)
		return
	}
	next := s.probeEnded(m, result, now)
	if next != nil {
		s.evaluate(next)
	}
}

// withTimeout returns a check with the given timeout. It copies the check only if the timeout differs.
func withTimeout(check *model.Check, timeout time.Duration) *model.Check {
	if check.Timeout == timeout {
		return check
	}
	changed := *check
	changed.Timeout = timeout
	return &changed
}

// RunCheck runs a check within its timeout. If the check panics, the outcome is unknown, so that a bug in a check takes
// no server down. A caller that watches the run can supply its clock, from [pausable.For], in ctx.
func RunCheck(ctx context.Context, check *model.Check, target check.Target) check.Result {
	result := runProbe(ctx, check, target)
	if result.Response != nil && check.Evaluator != nil {
		return check.Evaluate(ctx, target, result)
	}
	result.Response = nil
	return result
}

// runProbe is [RunCheck] without the evaluator.
func runProbe(ctx context.Context, decl *model.Check, target check.Target) check.Result {
	if pausable.Of(ctx) == nil {
		ctx = pausable.With(ctx, pausable.For(decl.Probe))
	}
	started := time.Now()
	var result check.Result
	err := model.Guard(ctx, decl.Timeout, "check", "answer", func(ctx context.Context) error {
		result = decl.Probe.Check(ctx, target)
		return nil
	})
	if err != nil {
		result = check.Result{Cause: check.Local, Reason: err.Error()}
	}
	result.Waited = pausable.Of(ctx).Waited()
	result.Took = time.Since(started) - result.Waited
	return result
}

// largeFrame is a frame size for which Go grows the stack to 16 kB, which is what a Lua check needs to connect.
const largeFrame = 8 << 10

// growStack gives a new goroutine the stack for a check in one step. Otherwise Go would double the stack several times
// during the check and adjust all frames each time, which is about 6% of the cost of a Lua check.
//
//go:noinline
func growStack() {
	var frame [largeFrame]byte
	keepAlive(frame[:])
}

// keepAlive prevents the compiler from optimising its argument away.
//
//go:noinline
func keepAlive([]byte) {}

// lastingRuns has the contexts of the runs that a reload does not cancel, which are those of built-in checks. If each
// reload began them again, frequent reloads would keep them from ever timing out, and so hide a frozen server.
//
// The runs of the poller last too, but have no context of their own; see [polling.abortStopped].
type lastingRuns struct {
	ctx     context.Context
	cancels map[*Monitor]context.CancelFunc
}

// restart abandons the runs in progress. Cancelling ctx aborts later ones.
func (l *lastingRuns) restart(ctx context.Context, all []*Monitor) {
	for _, m := range all {
		l.end(m)
	}
	*l = lastingRuns{ctx: ctx, cancels: map[*Monitor]context.CancelFunc{}}
}

// newContext returns the context for a run in a goroutine.
func (l *lastingRuns) newContext(m *Monitor) context.Context {
	ctx, cancel := context.WithCancel(l.ctx)
	l.cancels[m] = cancel
	return ctx
}

// end forgets the run of a monitor, and cancels it if it is still in progress. It does nothing for other runs.
func (l *lastingRuns) end(m *Monitor) {
	m.hasLastingRun = false
	if cancel := l.cancels[m]; cancel != nil {
		cancel()
		delete(l.cancels, m)
	}
}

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
