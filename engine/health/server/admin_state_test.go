package server

import (
	"testing"
	"testing/synctest"

	"luavs/engine/model"
)

func TestAResumedServerWaitsForAFreshPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass))

		f.adminState(drain)
		expect(t, "state while drained", f.State(), model.StateDraining)
		expect(t, "reason while drained", f.Reason(), "deploy")

		f.adminState(noAdminState)
		expect(t, "state after the resume", f.State(), model.StateUnknown)

		expect(t, "fresh pass", f.report(pass), Change{Any: true, Turned: true, Old: model.StateDraining})
		expect(t, "state after a fresh pass", f.State(), model.StateUp)
	})
}

func TestAResumedServerDoesNotWaitIfItIsDownOrHasNoChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for want, f := range map[model.State]*fixture{
			model.StateDown: after(t, results(fail)),
			model.StateUp:   after(t, nil, withChecks(0)),
		} {
			f.adminState(drain)
			f.adminState(noAdminState)

			expect(t, "state", f.State(), want)
		}
	})
}

func TestAResumedServerWaitsForItsCombinerToSeeFreshResults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, nil, withChecks(2), withCombiner)
		f.report(pass, fail)
		f.combine(pass)
		f.adminState(drain)
		f.adminState(noAdminState)

		f.combine(pass)
		expect(t, "resuming after combining old results", f.IsResuming(), true)
		f.report(pass)
		expect(t, "resuming before combining the new result", f.IsResuming(), true)
		f.combine(pass)
		expect(t, "state, although the failed check has not run again", f.State(), model.StateUp)
	})
}

func TestMarksOfOtherOwnersAreRemembered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass))
		window := model.AdminState{Kind: model.AdminDrain, Owner: model.OwnerWindow}
		expect(t, "mark before", f.AdminStateOf(model.OwnerWindow), noAdminState)

		f.adminState(maintenance)
		f.SetOtherAdminStates([]model.AdminState{window})

		expect(t, "mark of the window", f.AdminStateOf(model.OwnerWindow), window)
		expect(t, "owners", f.View(nil).Owners(), []model.Owner{model.OwnerOperator, model.OwnerWindow})
		expect(t, "saved marks", f.Saved(nil).OtherAdminStates, []model.AdminState{window})
	})
}
