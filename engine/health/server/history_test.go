package server

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
)

func TestAStartupLastsUntilTheFirstPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, declare(1))
		f.BeginStartup(time.Now())
		startup := &model.Startup{Since: time.Now()}
		expect(t, "unconfirmed before a result", f.IsUnconfirmed(), true)

		f.report(fail)
		expect(t, "unconfirmed after a failure", f.IsUnconfirmed(), false)
		expect(t, "startup after a failure", f.View(nil).Startup, startup)

		f.report(pass)
		returned := time.Now()
		f.report(pass)
		expect(t, "startup after a pass", f.View(nil).Startup, nil)
		expect(t, "returned", f.View(nil).Returned, returned)
	})
}

func TestAServerThatIsListedAgainGetsTimeToStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass))
		f.Remove()
		f.report(fail)
		startup := &model.Startup{Since: time.Now()}

		f.Relist(time.Now())

		f.report(fail)
		expect(t, "startup", f.View(nil).Startup, startup)
	})
}

func TestTheEndOfAMarkBeginsAStartupUnlessARemedySetIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for owner, want := range map[model.Owner]bool{
			model.OwnerOperator: true,
			model.OwnerPolicy:   true,
			model.OwnerRemedy:   false,
		} {
			f := after(t, results(pass))
			f.adminState(model.AdminState{Kind: model.AdminDrain, Owner: owner})
			f.report(pass)
			expect(t, string(owner)+": startup while marked", f.View(nil).Startup, nil)

			f.adminState(noAdminState)

			expect(t, string(owner)+": has a startup", f.View(nil).Startup != nil, want)
		}
	})
}

func TestALaterResumeDoesNotShortenAGrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(fail))
		f.adminState(model.AdminState{Kind: model.AdminDrain, Owner: model.OwnerOperator, Grace: time.Hour})
		f.adminState(noAdminState)
		awaited := time.Now().Add(time.Hour)

		f.adminState(drain)
		f.adminState(noAdminState)

		expect(t, "startup", f.View(nil).Startup, &model.Startup{Since: time.Now(), Awaited: awaited})
	})
}

func TestTheDrainOfAnInterruptedRollUsesUpItsGrace(t *testing.T) {
	for _, tt := range []struct {
		cause    string
		endsIn   time.Duration
		hasGrace bool
	}{
		{"cancelled", time.Minute, false},
		{"cancelled", time.Second, true},
		{"", time.Minute, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := after(t, results(fail))
			expires := time.Now().Add(time.Minute)
			f.adminState(model.AdminState{Kind: model.AdminDrain, Owner: model.OwnerPolicy, RollStopped: tt.cause, Grace: time.Minute, Expires: expires})
			time.Sleep(tt.endsIn)

			f.adminState(noAdminState)

			expect(t, "grace after "+tt.endsIn.String()+" "+tt.cause, !f.View(nil).Startup.Awaited.IsZero(), tt.hasGrace)
		})
	}
}

func TestAChangeOfRoleIsNoReturn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass, standby, pass))
		expect(t, "returned", f.View(nil).Returned, time.Time{})
	})
}

func TestThePolicySeesTheFirstFreshResultOfAResumedStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(standby))
		f.adminState(drain)
		f.adminState(noAdminState)

		expect(t, "first result changes something", f.report(standby).Any, true)
		expect(t, "second result changes something", f.report(standby).Any, false)
	})
}

func TestAStartupSurvivesARestartAndMustBeConfirmedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		before := newFixture(t, declare(1))
		before.BeginStartup(time.Now())
		before.report(standby)
		before.adminState(drain)
		before.adminState(noAdminState)
		saved := before.Saved(nil)

		f := restart(t, &saved, inKernel{})

		expect(t, "startup", f.View(nil).Startup, &model.Startup{Since: time.Now()})
		expect(t, "unconfirmed", f.IsUnconfirmed(), true)
		expect(t, "returned", f.View(nil).Returned, before.View(nil).Returned)
	})
}

func TestOnlyFailuresCountAsDowntimeAndFailedChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass))
		downtime := func() time.Duration { return f.View(nil).Downtime.Elapsed(time.Now()) }
		expect(t, "downtime before the first failure", downtime(), 0)

		f.report(fail)
		time.Sleep(10 * time.Second)
		expect(t, "downtime during an outage", downtime(), 10*time.Second)

		f.report(pass)
		f.wait(time.Minute)
		expect(t, "downtime after the outage", downtime(), 11*time.Second)

		f.report(standby)
		f.wait(time.Minute)
		expect(t, "downtime of a standby", downtime(), 11*time.Second)

		f.report(fail)
		f.adminState(maintenance)
		f.wait(time.Minute)
		f.reload(t)
		expect(t, "downtime after maintenance and a reload", downtime(), 12*time.Second)
		expect(t, "failed checks", f.View(nil).Checks[0].Failures, 2)
	})
}
