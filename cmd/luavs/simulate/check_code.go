package simulate

import (
	"cmp"
	"context"
	"fmt"

	"luavs/checks/check"
	"luavs/checks/httpcheck"
	"luavs/cmd/luavs/simulate/faults"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
)

// The Lua code of a check runs in a test only as far as the test has described what it gets. Beyond that, the check
// passes, and the test has a gap.

// runCheckCode runs the Lua code of a check, and reports false if that has met a call without a mock. The description
// of the code is empty if it is built in, which leaves no gap.
func (w *world) runCheckCode(
	ctx context.Context, t check.Target, description string, code check.Func,
) (result check.Result, isEvaluated bool) {
	run, giveUp := context.WithCancel(context.WithValue(ctx, checkedServerKey{}, t.Addr))
	defer giveUp()
	unanswered := func(c call) {
		if description != "" {
			w.gap("%s was not evaluated, and counted as passed: nothing answers its %s; use t:answer or t:server(NAME):answers",
				description, c.name)
			w.observer.noteMissing(faults.ExampleAnswer(c.name, "{}"))
		}
		giveUp()
	}
	result = code(context.WithValue(runOfCheck{Context: run, check: ctx}, abortCheckKey{}, unanswered), t)
	return result, run.Err() == nil || ctx.Err() != nil
}

// A runOfCheck is a context that is derived from that of a check, and ends with the same error. Package context would
// report a timeout from package pausable as a cancellation, which takes no server down.
type runOfCheck struct {
	context.Context
	check context.Context
}

func (r runOfCheck) Err() error {
	err := r.Context.Err()
	if err == nil {
		return nil
	}
	return cmp.Or(r.check.Err(), err)
}

// An evaluator is the function of a built-in check, whose own calls go to the world.
type evaluator struct {
	real  model.Evaluator
	world *world
}

// simulateEvaluator returns nil for a check without a function.
func (w *world) simulateEvaluator(real model.Evaluator) model.Evaluator {
	if real == nil {
		return nil
	}
	return evaluator{real: real, world: w}
}

func (e evaluator) Evaluate(ctx context.Context, t check.Target, passed check.Result) check.Result {
	evaluate := func(ctx context.Context, t check.Target) check.Result { return e.real.Evaluate(ctx, t, passed) }
	result, isEvaluated := e.world.runCheckCode(ctx, t, fmt.Sprint(e.real), evaluate)
	if !isEvaluated {
		return passed
	}
	return result
}

// HistoryKey keeps the results of checks apart that differ only in their functions, as in the daemon.
func (e evaluator) HistoryKey() string { return monitor.HistoryKey(&model.Check{Evaluator: e.real}) }

// noteMissingResponse records the gap of a check whose function has had no response to evaluate.
func (p *probe) noteMissingResponse(t check.Target, reply check.Reply) {
	isErrorOfSearch := p.process.observer != nil && !isSuccess(reply)
	if isErrorOfSearch {
		// The search has replaced the user's mock with an error for other kinds of check, so no mock would help.
		return
	}
	example := `{ text = "..." }`
	if _, isHTTP := p.real.Probe.(*httpcheck.HTTPCheck); isHTTP {
		example = `{ status = 200, body = "..." }`
	}
	missing := faults.Mock{Kind: faults.Server, Name: t.Addr.String(), Value: example}
	if p.real.Tracked {
		missing.Kind, missing.Name = faults.Track, p.process.trackWith(p.real.ID)
	}
	p.process.observer.noteMissing(missing)
	p.process.gap("%v was not evaluated, and counted as passed: it has no response; use t:%s(NAME):answers %s",
		p.real.Evaluator, missing.Kind, example)
}
