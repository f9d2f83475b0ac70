package model

import (
	"context"
	"time"

	"luavs/checks/check"
	"luavs/internal/clock/pausable"
)

// An Evaluator is the code of a policy that decides on the response to a built-in check.
type Evaluator interface {
	// Evaluate returns the final result of a run that has passed with a [check.Result.Response]. It may block.
	Evaluate(ctx context.Context, t check.Target, passed check.Result) check.Result
}

// Evaluate has the Evaluator finish a run within the rest of the check's timeout. The result has the durations of the
// whole run, and no response. A caller that watches the run can supply its [pausable.Clock] in ctx.
func (c *Check) Evaluate(ctx context.Context, t check.Target, passed check.Result) check.Result {
	clock := pausable.Of(ctx)
	if clock == nil {
		clock = new(pausable.Clock)
		ctx = pausable.With(ctx, clock)
	}

	// The response has come in time, however long a busy director has taken to read it. The evaluator therefore always
	// gets the time that code needs if it does not wait.
	rest := max(c.Timeout-passed.Took, min(c.Timeout, pausable.OrdinaryWait))
	cause := timeoutError{result: "answer", limit: c.Timeout}

	started := time.Now()
	var result check.Result
	err := guard(ctx, rest, "check", cause, func(ctx context.Context) error {
		result = c.Evaluator.Evaluate(ctx, t, passed)
		return nil
	})
	if err != nil {
		result = check.Result{Cause: check.Local, Reason: err.Error()}
	}
	waited := clock.Waited()
	result.Waited = passed.Waited + waited
	result.Took = passed.Took + time.Since(started) - waited
	result.Response = nil
	return result
}
