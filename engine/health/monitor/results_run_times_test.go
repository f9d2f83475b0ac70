package monitor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/internal/clock/pausable"
	"luavs/internal/clock/schedule"
)

// longWait is how long the runs of these tests wait for a busy policy.
const longWait = 4 * time.Second

func afterLongWait(result check.Result) check.Result {
	result.Waited = longWait
	return result
}

// The server may have responded before it was restarted and resumed, although the result arrives afterwards.
func TestAPassThatWaitedForItsPolicyConfirmsNoLaterResume(t *testing.T) {
	m := monitorAfter(patientCheck(), afterLongWait(passed))
	reloaded := &Monitor{check: m.check}
	reloaded.copyHistory(m)
	began := noon.Add(-longWait)

	expect(t, "a resume before the run", m.AgreesSince(began), true)
	expect(t, "a resume during the run", m.AgreesSince(began.Add(time.Second)), false)
	expect(t, "the same after a reload", reloaded.AgreesSince(began.Add(time.Second)), false)
}

func TestTheFastAndSlowIntervalsIncludeTheWaitForThePolicy(t *testing.T) {
	check := patientCheck()
	check.Schedule = schedule.Every(time.Hour)
	check.Fast = 5 * time.Second
	check.Slow = time.Minute

	falling := monitorAfter(check, passed, passed, passed, afterLongWait(refused))
	down := monitorAfter(check, afterLongWait(refused))

	expect(t, "falling", falling.advanceSchedule(noon).Sub(noon), check.Fast-longWait)
	expect(t, "down", down.advanceSchedule(noon).Sub(noon), check.Slow-longWait)
}

func TestASecondTryCountsFromTheStartOfTheFirst(t *testing.T) {
	m := monitorAfter(patientCheck())
	set := m.owningSet()
	endedAt := time.Now()

	set.scheduleSecondTry(m, afterLongWait(timedOut), endedAt)

	expect(t, "the delay", set.Queue.When(m).Sub(endedAt), 0)
}

func TestAStuckRunReportsItsWaitForThePolicy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		decl := trackedCheck(check.Func(func(ctx context.Context, _ check.Target) check.Result {
			clock := pausable.Of(ctx)
			clock.Pause()
			time.AfterFunc(longWait, clock.Resume)
			<-t.Context().Done()
			return passed
		}))
		var stuck stuckRuns

		result := stuck.run(pausable.Start(t.Context()), &Monitor{}, &decl, check.Target{})

		expect(t, "the wait", result.Waited, longWait)
	})
}
