package monitor

import (
	"cmp"
	"context"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/pausable"
)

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
