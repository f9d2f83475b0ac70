package server

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
)

// flapped is a history after which a hold-down of one minute has just begun.
var flapped = results(pass, fail, pass, fail)

func TestAFlappingServerIsHeldDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, flapped, withHoldDown)
		end := time.Now().Add(time.Minute)

		f.report(pass)
		expect(t, "reason", f.Reason(), "held down 1m0s, went down 2 times; its checks pass again, so it returns at "+end.Format(time.TimeOnly+" MST"))
		expect(t, "next update", f.NextRecovery(time.Now()), end)
		expect(t, "has a timer", f.RecoveryTimer() != nil, true)

		f.wait(time.Until(end))
		expect(t, "state at the end", f.State(), model.StateUp)
		expect(t, "next update at the end", f.NextRecovery(time.Now()), time.Time{})
	})
}

func TestALongUptimeForgivesAFlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass, fail, pass), withHoldDown)
		f.wait(time.Hour)

		f.report(fail)
		f.report(pass)

		expect(t, "state", f.State(), model.StateUp)
	})
}

func TestASlowStartRaisesTheWeightGradually(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(fail, pass), withSlowStart)
		expect(t, "first weight", f.Destination().Weight, 1)
		expect(t, "in slow start", f.View(nil).InSlowStart, true)
		expect(t, "next step", f.NextRecovery(time.Now()), time.Now().Add(5*time.Second))

		f.wait(20 * time.Second)
		expect(t, "weight after a fifth of the time", f.Destination().Weight, 21)

		f.wait(80 * time.Second)
		expect(t, "last weight", f.Destination().Weight, 100)
		expect(t, "in slow start at the end", f.View(nil).InSlowStart, false)
		expect(t, "next step at the end", f.NextRecovery(time.Now()), time.Time{})
	})
}

func TestOnlyAColdServerStartsSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		resume := func(m model.AdminState) func(*fixture) {
			return func(f *fixture) {
				f.report(pass)
				f.adminState(m)
				f.adminState(noAdminState)
			}
		}
		for name, tt := range map[string]struct {
			prepare func(*fixture)
			want    bool
		}{
			"up from the start": {func(*fixture) {}, false},
			"joining":           {(*fixture).JoinSlowly, true},
			"after maintenance": {resume(maintenance), true},
			"after a drain":     {resume(drain), false},
			"repaired during a drain": {func(f *fixture) {
				f.report(fail)
				f.adminState(drain)
				f.report(pass)
				f.adminState(noAdminState)
			}, true},
		} {
			f := after(t, nil, withSlowStart)
			tt.prepare(f)

			f.report(pass)

			expect(t, name, f.View(nil).InSlowStart, tt.want)
		}
	})
}

func TestAServerWithoutHoldDownOrSlowStartNeedsNoTimer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, flapped)
		f.JoinSlowly()
		expect(t, "timer", f.RecoveryTimer(), nil)

		restored := newFixture(t, declare(1, withHoldDown))
		restored.RestoreSettings(&model.SavedServer{}, time.Now())
		expect(t, "timer after a restart without flaps", restored.RecoveryTimer(), nil)
	})
}

func TestAReloadEndsOnlyWhatIsNoLongerDeclared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		held := after(t, append(flapped, pass), withHoldDown, withSlowStart)
		held.reload(t, withHoldDown)
		expect(t, "state with the hold-down still declared", held.State(), model.StateDown)

		held.reload(t, withSlowStart)
		expect(t, "state without the hold-down", held.State(), model.StateUp)
		held.reload(t, withSlowStart)
		expect(t, "weight with the slow start still declared", held.Destination().Weight, 1)

		held.reload(t, withHoldDown)
		expect(t, "next step without the slow start", held.NextRecovery(time.Now()), time.Time{})
		held.reload(t)
		expect(t, "timer without either", held.RecoveryTimer(), nil)
	})
}
