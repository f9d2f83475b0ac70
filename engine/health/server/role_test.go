package server

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
)

func TestAServerIsAStandbyOnlyIfNothingElseFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, nil, withChecks(2))
		for i, step := range []struct {
			first, second        check.Result
			want                 model.DownReason
			changed, changedRole bool
		}{
			{pass, pass, model.NotYetUp, true, false},
			{pass, standby, model.OtherRole, true, false},
			{standby, standby, model.OtherRole, false, false},
			{fail, standby, model.CheckFailed, true, true},
			{fail, fail, model.CheckFailed, false, false},
			{pass, standby, model.OtherRole, true, true},
			{orphan, standby, model.NoPrimary, true, true},
			{pass, pass, model.NotYetUp, true, false},
		} {
			change := f.report(step.first, step.second)

			name := fmt.Sprintf("step %d", i)
			expect(t, name+": why down", f.View(nil).WhyDown, step.want)
			expect(t, name+": changed", change.Any, step.changed)
			expect(t, name+": changed role", change.ChangedRole, step.changedRole)
			expect(t, name+": saved as a standby", f.Saved(nil).Checks[1].Standby, step.second.Standby)
		}
	})
}

func TestAPromotedStandbyHasNotFailedWhileItRises(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(standby, pass), needingTwoResults)
		expect(t, "why down", f.View(nil).WhyDown, model.OtherRole)
	})
}

func TestTheOutageOfAStandbyBeginsWhenItFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(standby, fail))
		expect(t, "since", f.View(nil).Since, time.Now())
	})
}

func TestAStandbyIsRememberedUntilTheServerIsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, tt := range map[string]struct {
			results []check.Result
			want    bool
		}{
			"failed":               {results(fail), false},
			"standby":              {results(standby), true},
			"standby, then failed": {results(standby, fail), true},
			"standby, then up":     {results(standby, pass), false},
		} {
			expect(t, name, after(t, tt.results).WasStandby(), tt.want)
		}
	})
}

func TestAPolicyCanNameAStandbyOnlyWhileItIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		up, down := after(t, results(pass)), after(t, results(fail))

		up.RememberStandby()
		down.RememberStandby()

		expect(t, "up", up.WasStandby(), false)
		expect(t, "down", down.WasStandby(), true)
	})
}

func TestACombinerThatFindsAStandbyOutranksTheChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(fail), withCombiner)

		f.combine(standby)

		expect(t, "why down", f.View(nil).WhyDown, model.OtherRole)
		expect(t, "was a standby", f.WasStandby(), true)
	})
}

func TestAPromotedStandbyThatFailsInItsRegistryHasFailed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(standby), failingInRegistry)
		expect(t, "why down as a standby", f.View(nil).WhyDown, model.OtherRole)

		f.report(pass)
		expect(t, "why down after the promotion", f.View(nil).WhyDown, model.CheckFailed)
	})
}

func TestOneStandbyResultExplainsAFailureInTheRegistry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass), needingTwoResults)
		f.list(registryFails)

		f.report(standby)

		expect(t, "why down", f.View(nil).WhyDown, model.OtherRole)
	})
}

// An operator may force the replicas of a read VIP up when their primary is gone.
func TestAnOrphanCompetesForWritesOnlyAsAStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		orphanedStandby := orphan
		orphanedStandby.Standby = true
		expect(t, "an orphan", after(t, results(orphan)).CompetesForWrites(), false)
		expect(t, "an orphaned standby", after(t, results(orphanedStandby)).CompetesForWrites(), true)
	})
}
