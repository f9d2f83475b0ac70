package server

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

func TestTheKernelWinsWhereItContradictsTheSavedHealth(t *testing.T) {
	selectedUp := &model.SavedServer{Health: model.StateUp, Serves: true}
	selectedDown := &model.SavedServer{Health: model.StateDown, Serves: true}

	for _, tt := range []struct {
		name       string
		saved      *model.SavedServer
		inRotation bool
		want       healthSource
	}{
		{"nothing saved, in rotation", nil, true, fromKernel},
		{"nothing saved, not in rotation", nil, false, fromNothing},
		{"saved as unknown, in rotation", &model.SavedServer{Health: model.StateUnknown}, true, fromKernel},
		{"saved as unknown, not in rotation", &model.SavedServer{Health: model.StateUnknown}, false, fromNothing},
		{"up and selected, in rotation", selectedUp, true, fromSaved},
		{"up and not selected, in rotation", &model.SavedServer{Health: model.StateUp}, true, fromSaved},
		{"up and selected, not in rotation", selectedUp, false, fromNothing},
		{"up and not selected, not in rotation", &model.SavedServer{Health: model.StateUp}, false, fromSaved},
		{"down and selected, in rotation", selectedDown, true, fromSaved},
		{"down and not selected, in rotation", &model.SavedServer{Health: model.StateDown}, true, fromKernel},
		{"down and not selected, not in rotation", &model.SavedServer{Health: model.StateDown}, false, fromSaved},
		{"down and selected, not in rotation", selectedDown, false, fromSaved},
	} {
		if got := chooseHealthSource(tt.saved, tt.inRotation); got != tt.want {
			t.Errorf("%s: got %d, want %d", tt.name, got, tt.want)
		}
	}
}

// inKernel is what the kernel's table says of a server after a restart.
type inKernel struct{ inRotation, postponed bool }

// restart returns the server web1 as a new process would restore it.
func restart(t *testing.T, saved *model.SavedServer, kernel inKernel, options ...option) *fixture {
	f := newFixture(t, declare(1, options...))
	f.RestoreSettings(saved, time.Now())
	f.Restore(saved, kernel.inRotation, kernel.postponed)
	f.wait(0)
	return f
}

func TestAServerContinuesAfterARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		up := new(after(t, results(pass)).Saved(nil))
		down := new(after(t, results(fail)).Saved(nil))
		takenOut := &model.SavedServer{Health: model.StateUp, Serves: true}
		drained := &model.SavedServer{Health: model.StateUp, State: model.StateDraining}

		for name, tt := range map[string]struct {
			saved      *model.SavedServer
			kernel     inKernel
			state      model.State
			passedOver bool
		}{
			"new":                      {nil, inKernel{}, model.StateUp, false},
			"up and in rotation":       {up, inKernel{inRotation: true}, model.StateUp, false},
			"up and not selected":      {up, inKernel{}, model.StateUp, true},
			"down":                     {down, inKernel{}, model.StateDown, false},
			"down but in rotation":     {down, inKernel{inRotation: true}, model.StateUp, false},
			"down, removal postponed":  {down, inKernel{inRotation: true, postponed: true}, model.StateDown, false},
			"taken out since the save": {takenOut, inKernel{}, model.StateUnknown, false},
			"resumed since the save":   {drained, inKernel{}, model.StateUnknown, false},
		} {
			f := restart(t, tt.saved, tt.kernel, initiallyUp)
			expect(t, name+": state", f.State(), tt.state)
			expect(t, name+": passed over", f.passedOver, tt.passedOver)

			f.report(pass)
			expect(t, name+": state after a pass", f.State(), model.StateUp)
		}
	})
}

func TestTheStateOfACombinerSurvivesARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		before := after(t, results(pass), withCombiner)
		before.combine(halfWeight)
		withState := new(before.Saved(nil))
		withoutState := new(after(t, results(fail)).Saved(nil))

		expect(t, "weight", restart(t, withState, inKernel{}, withCombiner).Destination().Weight, 50)
		expect(t, "a new Combiner", restart(t, withoutState, inKernel{}, withCombiner).State(), model.StateDown)
		expect(t, "nothing saved", restart(t, nil, inKernel{inRotation: true}, withCombiner).Reason(), WasInRotation)
	})
}

func TestASetWeightSurvivesARestartUnlessThePolicyWasEdited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		saved := &model.SavedServer{Weight: 7, Declared: 100}

		expect(t, "same policy", restart(t, saved, inKernel{}).Weight(), 7)
		expect(t, "edited policy", restart(t, saved, inKernel{}, withWeight(30)).Weight(), 30)
	})
}

func TestAHoldDownSurvivesARestartButNeverExceedsItsMaximum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		saved := after(t, flapped, withHoldDown).Saved(nil)
		f := restart(t, &saved, inKernel{}, withHoldDown)
		expect(t, "end", f.NextRecovery(time.Now()), time.Now().Add(time.Minute))

		saved.HeldUntil = time.Now().Add(24 * time.Hour)
		f = restart(t, &saved, inKernel{}, withHoldDown)
		expect(t, "end after the clock was set back", f.NextRecovery(time.Now()), time.Now().Add(10*time.Minute))
	})
}

func TestAHoldDownThatOutlastsARebootEndsInASlowStart(t *testing.T) {
	for downtime, want := range map[time.Duration]int{time.Second: 1, time.Hour: 100} {
		synctest.Test(t, func(t *testing.T) {
			saved := after(t, flapped, withHoldDown, withSlowStart).Saved(nil)
			time.Sleep(downtime)

			f := newFixture(t, declare(1, withHoldDown, withSlowStart))
			f.RestoreSettings(&saved, time.Now())
			f.report(pass)
			f.wait(time.Minute)

			expect(t, "weight after a downtime of "+downtime.String(), f.Destination().Weight, want)
		})
	}
}

func TestASlowStartSurvivesARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		saved := after(t, results(fail, pass), withSlowStart).Saved(nil)
		time.Sleep(20 * time.Second)

		f := restart(t, &saved, inKernel{inRotation: true}, withSlowStart)

		expect(t, "weight", f.Destination().Weight, 21)
	})
}

func TestASuspendedCheckThatWasDownStaysDownAfterAColdStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		neverOpen := model.Gate{During: &model.Window{Starts: schedule.Once{}}}
		suspended := func(d *Declaration) { d.Checks[0].Gate = neverOpen }
		for name, tt := range map[string]struct {
			last check.Result
			gate option
			want model.State
		}{
			"suspended and down": {fail, suspended, model.StateDown},
			"suspended and up":   {pass, suspended, model.StateUnknown},
			"running and down":   {fail, withChecks(1), model.StateUnknown},
		} {
			saved := after(t, results(tt.last)).Saved(nil)
			f := newFixture(t, declare(1, tt.gate))

			f.RestoreSuspended(&saved, time.Now())

			expect(t, name, f.Checks()[0].State(), tt.want)
		}
	})
}

func TestAServerThatIsNoLongerDeclaredKeepsItsHealthAndDrainTime(t *testing.T) {
	destination := declare(1).Destination
	expect(t, "without saved state", Former(nil, destination, nil), nil)

	srv := Former(nil, destination, &model.SavedServer{Health: model.StateUp, Drain: time.Minute})
	expect(t, "health", srv.Health(), model.StateUp)
	expect(t, "drain time", srv.Declared().Drain, time.Minute)
}

func TestLongReasonsAreSavedInPart(t *testing.T) {
	expect(t, "a short reason", Truncate("refused"), "refused")
	expect(t, "length of a long reason", len(Truncate(strings.Repeat("x", 1000))), maxSavedText)
	expect(t, "length of one that would be cut in a character", len(Truncate("x"+strings.Repeat("é", 500))), maxSavedText-1)
}

func TestTwoChecksWithOneIDAreRestoredSeparately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		twice := func(d *Declaration) { d.Checks = append(d.Checks, d.Checks[0]) }
		f := after(t, nil, twice)
		f.report(pass, fail)

		restored := restart(t, new(f.Saved(nil)), inKernel{}, twice)

		expect(t, "state", restored.State(), model.StateDown)
		expect(t, "first check", restored.checks[0].State(), model.StateUp)
	})
}
