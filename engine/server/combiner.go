package server

import (
	"context"
	"slices"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/monitor"
)

// combinedVerdict is the verdict of a [model.Combiner] on a server.
type combinedVerdict struct {
	state      health.State
	result     checks.Result
	failure    checks.Result // the latest failure before result
	advice     checks.Advice
	answered   bool      // the Combiner has returned once
	inFlight   bool      // it is running
	askAgain   bool      // a check has a new result since it was called
	ignoreNext bool      // the verdict that it will return does not count
	calledAt   time.Time // when it was last called

	// For RevertFailures.
	wentDownAt time.Time        // when its verdict last took the server down
	previous   *combinedVerdict // the verdict before that one; nil: none
}

// StartCombiner reports whether to call the Combiner of the server now: each check has a result that
// counts, and the Combiner is not running. If it is, [Server.CombineAgain] has it called once more.
func (srv *Server) StartCombiner() bool {
	c := srv.combined
	switch {
	case c == nil || !srv.allChecked() || slices.ContainsFunc(srv.checks, (*monitor.Monitor).ResultIgnored):
		return false
	case c.inFlight:
		c.askAgain = true
		return false
	}
	c.inFlight, c.askAgain, c.calledAt = true, false, time.Now()
	return true
}

// Combined handles the verdict of the Combiner, and reports whether it is the first one.
func (srv *Server) Combined(r checks.Result, now time.Time) (first bool) {
	c := srv.combined
	first, void := !c.answered, c.ignoreNext
	c.inFlight, c.ignoreNext = false, false
	if !void {
		c.update(r, now)
	}
	return first
}

// CombineAgain reports whether a check has a new result since the Combiner was called.
func (srv *Server) CombineAgain() bool { return srv.combined.askAgain }

func (c *combinedVerdict) update(r checks.Result, now time.Time) {
	if r.Outcome == checks.Fail && c.state == health.StateUp {
		c.wentDownAt, c.previous = now, &combinedVerdict{result: c.result, advice: c.advice}
	}
	if c.result.Outcome == checks.Fail {
		c.failure = c.result
	}
	c.answered, c.result = true, r
	switch r.Outcome {
	case checks.Pass, checks.Degraded:
		c.state, c.advice = health.StateUp, r.Advice
	case checks.Fail:
		c.state, c.advice = health.StateDown, checks.Advice{}
	}
}

// resultToSave returns the latest failure if the verdict is down, because a later result can only be unknown.
func (c *combinedVerdict) resultToSave() checks.Result {
	if c.state == health.StateDown && c.result.Outcome == checks.Unknown && c.failure.Outcome == checks.Fail {
		return c.failure
	}
	return c.result
}

// Combine calls a Combiner. If it panics, its result is unknown, and says nothing about the server.
func Combine(ctx context.Context, c model.Combiner, v *model.ServerView) (r checks.Result) {
	err := model.Guard(ctx, model.DecisionTimeout, "combine function", "verdict", func(ctx context.Context) error {
		r = c.Combine(ctx, v)
		return nil
	})
	if err != nil {
		return checks.Result{Cause: checks.Local, Reason: err.Error()}
	}
	return r
}
