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

// If a server has a Combiner, the result of that function takes the place of the states of its checks. One call runs at a
// time, and only when every check has a result.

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

// A Combiner is called only once every check has a result. A passive check cannot be asked for one, so the wait may last
// for its whole timeout, and the other checks count for nothing meanwhile. The last report is therefore saved; see
// [model.SavedCheck.Reported]. A report is never made up, because the Combiner may take a server down for what it says.

// missingReport names the first passive check that keeps a Combiner from being called. It returns "" if there is none.
func missingReport(all []*monitor.Monitor) string {
	i := slices.IndexFunc(all, lacksReport)
	if i < 0 {
		return ""
	}
	return describeMissingReport(all[i])
}

func lacksReport(m *monitor.Monitor) bool { return !m.Answered() && isPassive(m) }

func describeMissingReport(m *monitor.Monitor) string {
	return "check.combine waits for a report to " + m.View().Label
}

// withMissingReport adds [missingReport] to the reason for a Combiner's state.
func withMissingReport(reason string, all []*monitor.Monitor) string {
	missing := missingReport(all)
	if reason == "" || missing == "" {
		return reason + missing
	}
	return reason + "; " + missing
}

// ignoresFailure reports whether a Combiner keeps its server up without knowing that another check is down, because it
// is waiting for a report.
func (c *combinerState) ignoresFailure(all []*monitor.Monitor) bool {
	isDown := func(m *monitor.Monitor) bool { return m.State() == model.StateDown && !lacksReport(m) }
	return c.state == model.StateUp && slices.ContainsFunc(all, isDown) && missingReport(all) != ""
}

// hasCurrentReport reports whether the saved checks have a report for the check with an ID that has not expired.
func hasCurrentReport(saved []model.SavedCheck, id string, lifetime time.Duration, now time.Time) bool {
	return slices.ContainsFunc(saved, func(kept model.SavedCheck) bool {
		// The time of a timeout is when the report expired, not when it arrived.
		hasExpired := kept.Cause == check.Timeout || now.Sub(kept.At).Abs() >= lifetime
		return kept.Reported && kept.ID == id && !hasExpired
	})
}

// withRenewedReports returns a copy of the saved checks in which each report has just arrived.
func withRenewedReports(saved []model.SavedCheck, now time.Time) []model.SavedCheck {
	renewed := slices.Clone(saved)
	for i := range renewed {
		if renewed[i].Reported {
			renewed[i].At = now
		}
	}
	return renewed
}
