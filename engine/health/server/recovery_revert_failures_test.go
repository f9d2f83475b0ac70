package server

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
)

func TestAnOutageOfTheDirectorCostsAServerNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass, fail, pass), withHoldDown, withSlowStart)
		f.wait(time.Minute + 40*time.Second)
		lastReply := time.Now()
		f.report(timeout)

		found, recoveryChanged := f.RevertFailures(lastReply)
		f.wait(0)

		expect(t, "found", found, true)
		expect(t, "recovery changed", recoveryChanged, true)
		expect(t, "state", f.State(), model.StateUp)
		expect(t, "weight", f.Destination().Weight, 100)
		expect(t, "flaps", f.View(nil).Flaps, 1)
	})
}

func TestAFailureFromBeforeTheOutageIsNotReverted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass, timeout))

		found, _ := f.RevertFailures(time.Now())
		f.wait(0)

		expect(t, "found", found, false)
		expect(t, "state", f.State(), model.StateDown)
	})
}

func TestAServerThatAlsoRefusesConnectionsKeepsItsFlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, nil, withChecks(2), withHoldDown)
		f.report(pass, pass)
		lastReply := time.Now()
		f.report(timeout, fail)

		found, recoveryChanged := f.RevertFailures(lastReply)

		expect(t, "found", found, true)
		expect(t, "recovery changed", recoveryChanged, false)
		expect(t, "flaps", f.View(nil).Flaps, 1)
	})
}

func TestResultsOfACombinerOnRevertedFailuresAreUndone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass), withCombiner)
		f.combine(halfWeight)
		lastReply := time.Now()
		f.report(timeout)
		f.combine(fail)
		f.StartCombiner()

		f.RevertFailures(lastReply)
		f.Combined(fail, time.Now())
		f.wait(0)

		expect(t, "state", f.State(), model.StateUp)
		expect(t, "weight", f.Destination().Weight, 50)
	})
}
