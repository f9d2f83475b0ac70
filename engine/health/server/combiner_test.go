package server

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
)

// fixedCombiner always returns the same result.
type fixedCombiner check.Result

func (c fixedCombiner) Combine(context.Context, *model.ServerView) check.Result {
	return check.Result(c)
}

type panickingCombiner struct{}

func (panickingCombiner) Combine(context.Context, *model.ServerView) check.Result { panic("odd") }

func TestACombinerRunsOnceAtATimeAfterAllChecksHaveRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass), withChecks(2), withCombiner)
		expect(t, "start with a result missing", f.StartCombiner(), false)

		f.report(pass, pass)
		expect(t, "start", f.StartCombiner(), true)
		expect(t, "answered while it runs", f.Answered(), false)
		expect(t, "start while it runs", f.StartCombiner(), false)

		expect(t, "first result", f.Combined(pass, time.Now()), true)
		expect(t, "answered", f.Answered(), true)
		expect(t, "another call is due", f.CombineAgain(), true)

		expect(t, "second start", f.StartCombiner(), true)
		expect(t, "second result is the first", f.Combined(pass, time.Now()), false)
		expect(t, "a third call is due", f.CombineAgain(), false)
	})
}

func TestACombinerDecidesStateAndWeight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass), withCombiner)
		for i, step := range []struct {
			result   check.Result
			state    model.State
			weight   int
			troubled bool
		}{
			{halfWeight, model.StateUp, 50, false},
			{unknown, model.StateUp, 50, true},
			{fail, model.StateDown, 100, true},
			{unknown, model.StateDown, 100, true},
		} {
			f.combine(step.result)

			name := fmt.Sprintf("step %d", i)
			expect(t, name+": state", f.State(), step.state)
			expect(t, name+": weight", f.Destination().Weight, step.weight)
			expect(t, name+": troubled", f.IsTroubled(), step.troubled)
			expect(t, name+": result in the view", f.View(nil).Combined, &step.result)
		}
		expect(t, "saved reason", f.Saved(nil).Combined.Reason, fail.Reason)
	})
}

func TestAReloadCanAddAndRemoveACombiner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass))

		f.reload(t, withCombiner)
		expect(t, "state before its first result", f.State(), model.StateUp)

		f.combine(fail)
		f.StartCombiner()
		f.reload(t, withCombiner)
		expect(t, "state after a reload that keeps it", f.State(), model.StateDown)
		expect(t, "start after a reload during a call", f.StartCombiner(), true)

		f.reload(t)
		expect(t, "state without it", f.State(), model.StateUp)
	})
}

func TestAPanicOfACombinerSaysNothingAboutTheServer(t *testing.T) {
	got := Combine(t.Context(), panickingCombiner{}, nil)

	want := check.Result{Outcome: check.Unknown, Cause: check.Local, Reason: "combine function panicked: odd"}
	expect(t, "result", got, want)
}

func TestAPreviewCallsTheCombinerOnlyIfChecksHaveRun(t *testing.T) {
	d := declare(1)
	d.Combiner = fixedCombiner(fail)
	passed := []*monitor.Monitor{monitor.FromResult(&d.Checks[0], pass, time.Now())}
	viewAfter := func(results []*monitor.Monitor) *model.ServerView {
		srv := New(&model.Service{}, Declaration{Server: d.Server})
		srv.UseResults(t.Context(), results)
		return srv.View(nil)
	}

	expect(t, "state", viewAfter(passed).State, model.StateDown)
	expect(t, "result without checks", viewAfter(nil).Combined, nil)
}
