package server

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
)

func TestASetWeightStaysUntilAnotherIsDeclared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, redeclare := range map[string]func(f *fixture, weight int){
			"reload":  func(f *fixture, weight int) { f.reload(t, withWeight(weight)) },
			"listing": func(f *fixture, weight int) { f.UpdateListing(declare(1, withWeight(weight)), time.Now()) },
		} {
			f := after(t, results(halfWeight))
			f.SetWeight(10, time.Now())

			redeclare(f, 100)
			expect(t, name+" with the same weight", f.Configured().Weight, 10)

			redeclare(f, 40)
			expect(t, name+" with another weight", f.Configured().Weight, 40)
			expect(t, name+": effective weight", f.Destination().Weight, 20)
		}
	})
}

func TestANewListingUpdatesACachedView(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		relist := func(change option) *model.ServerView {
			f := after(t, results(pass))
			f.KeepView(nil)
			f.UpdateListing(declare(1, change), time.Now())
			return f.View(nil)
		}

		expect(t, "origin", relist(func(d *Declaration) { d.Origin = "dns" }).Origin, "dns")
		expect(t, "tier", relist(asBackup).Tags.Tier(), 1)
		expect(t, "name", relist(func(d *Declaration) { d.Name = "new" }).Name, "new")
	})
}

func TestAnEditedCheckStartsFromWhatTheOldChecksFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		edited := func(d *Declaration) { d.Checks[0].ID = "edited" }

		unready := after(t, results(pass))
		unready.list(registryFails)
		unready.reload(t, edited, failingInRegistry)
		expect(t, "may finish its connections if only its registry fails it", unready.CanFinish(), true)

		dead := after(t, flapped, withHoldDown)
		dead.reload(t, edited, withHoldDown)
		dead.wait(time.Minute)
		expect(t, "state of a failed server after its hold-down", dead.State(), model.StateDown)
	})
}
