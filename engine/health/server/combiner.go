package server

import (
	"context"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/internal/clock/pausable"
)

// combinerState is what a server's [model.Combiner] has decided, and the progress of the current call. A Combiner is
// user code, so the loop calls it in another goroutine, and check results can arrive while it runs.
type combinerState struct {
	state  model.State
	advice check.Advice

	// result is what the Combiner returned last, and lastFailure is the latest failure among its earlier results.
	result      check.Result
	lastFailure check.Result

	// hasResult is true once the Combiner has returned for the first time.
	hasResult bool

	// isRunning is true during a call, and calledAt is when the latest call began.
	isRunning bool
	calledAt  time.Time

	// needsRerun is true if the checks may have results that no call has been given.
	needsRerun bool

	// discardNext is true if the running call was given failures that have since been reverted.
	discardNext bool

	// wentDownAt is when the Combiner last took the server down, and previous is the state that it replaced then.
	// [Server.RevertFailures] uses them to undo that.
	wentDownAt time.Time
	previous   *combinerState
}

// StartCombiner reports whether the caller should now call the server's Combiner, and then pass the result to
// [Server.Combined]. That requires a valid result of every check. If a call is already running, StartCombiner returns
// false and makes [Server.CombineAgain] report true.
func (srv *Server) StartCombiner() bool {
	c := srv.combined
	if c == nil || !srv.allChecksHaveRun() {
		return false
	}
	if slices.ContainsFunc(srv.checks, (*monitor.Monitor).ResultIgnored) {
		return false
	}
	if c.isRunning {
		c.needsRerun = true
		return false
	}

	c.isRunning = true
	c.needsRerun = false
	c.calledAt = time.Now()
	return true
}

// Combined records the result of a call of the Combiner, and reports whether the Combiner had no result before.
func (srv *Server) Combined(r check.Result, now time.Time) (first bool) {
	c := srv.combined
	first = !c.hasResult
	if !c.discardNext {
		c.update(r, now)
	}
	c.isRunning = false
	c.discardNext = false
	return first
}

// CombineAgain reports whether the Combiner must be called without waiting for another result. That is so if a check
// got a result while it ran, if a reload has cancelled its call, or if it is new.
func (srv *Server) CombineAgain() bool { return srv.combined != nil && srv.combined.needsRerun }

// update applies a result of the Combiner. An unknown result leaves the state and the advice as they are.
func (c *combinerState) update(r check.Result, now time.Time) {
	goesDown := r.Outcome == check.Fail && c.state == model.StateUp
	if goesDown {
		c.wentDownAt = now
		c.previous = &combinerState{result: c.result, advice: c.advice}
	}
	if c.result.Outcome == check.Fail {
		c.lastFailure = c.result
	}

	c.hasResult = true
	c.result = r
	switch r.Outcome {
	case check.Pass, check.Degraded:
		c.state = model.StateUp
		c.advice = r.Advice
	case check.Fail:
		c.state = model.StateDown
		c.advice = check.Advice{}
	}
}

// assume sets the initial state, unless the Combiner already has a result.
func (c *combinerState) assume(state model.State, reason string) {
	if !c.hasResult {
		c.state = state
		c.result.Reason = reason
	}
}

// forgetCall gives up on a running call, because the loop ignores the result of a call from before a reload.
func (c *combinerState) forgetCall() {
	c.needsRerun = c.needsRerun || c.isRunning
	c.isRunning = false
	c.discardNext = false
}

// resultToSave returns the result that explains the state. The state down is restored as a failure, so it is
// saved with the reason of its last failure, and not with that of a later call that could not decide.
func (c *combinerState) resultToSave() check.Result {
	isDownUnexplained := c.state == model.StateDown && c.result.Outcome == check.Unknown
	if isDownUnexplained && c.lastFailure.Outcome == check.Fail {
		return c.lastFailure
	}
	return c.result
}

// Combine calls a Combiner with a deadline. A panic is no evidence about the server, so it gives an unknown result.
func Combine(ctx context.Context, c model.Combiner, v *model.ServerView) check.Result {
	var result check.Result
	ctx = pausable.Start(ctx)
	err := model.Guard(ctx, model.DecisionTimeout, "combine function", "verdict", func(ctx context.Context) error {
		result = c.Combine(ctx, v)
		return nil
	})
	if err != nil {
		return check.Result{Outcome: check.Unknown, Cause: check.Local, Reason: err.Error()}
	}
	return result
}
