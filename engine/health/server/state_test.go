package server

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/ipvs"
)

func TestUpdateReportsOnlyChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, nil)

		expect(t, "first pass", f.report(pass), Change{Any: true, Turned: true, Old: model.StateUnknown})
		cameUp := time.Now()
		expect(t, "second pass", f.report(pass), Change{Old: model.StateUp})
		expect(t, "since", f.View(nil).Since, cameUp)
		advised := Change{Any: true, Old: model.StateUp, Reweighting: reason.ByAdvice}
		expect(t, "new weight", f.report(halfWeight), advised)
		expect(t, "failure", f.report(fail), Change{Any: true, Turned: true, Old: model.StateUp})

		f.adminState(drain)
		expect(t, "new health under a mark", f.report(pass), Change{Any: true, Old: model.StateDraining})
	})
}

func TestStateAndReasonFollowTheChecks(t *testing.T) {
	lateAgent := check.Result{Outcome: check.Pass, Reason: "no reply", NoReply: true, Contact: check.Accepted}
	synctest.Test(t, func(t *testing.T) {
		for name, tt := range map[string]struct {
			server           *fixture
			state            model.State
			reason           string
			failed, troubled bool
		}{
			"no checks":     {after(t, nil, withChecks(0)), model.StateUp, "has no checks", false, false},
			"no result":     {after(t, nil), model.StateUnknown, "", false, true},
			"passed":        {after(t, results(pass)), model.StateUp, "ok", false, false},
			"failed":        {after(t, results(fail)), model.StateDown, "refused", true, true},
			"falling":       {after(t, results(pass, fail), needingTwoResults), model.StateUp, "refused", false, true},
			"rising":        {after(t, results(fail, pass), needingTwoResults), model.StateDown, "ok", true, true},
			"a late agent":  {after(t, results(lateAgent)), model.StateUp, "no reply", false, true},
			"never been up": {after(t, results(unknown), initiallyDown), model.StateDown, "cannot run", false, true},
		} {
			expect(t, name+": state", tt.server.State(), tt.state)
			expect(t, name+": reason", tt.server.Reason(), tt.reason)
			expect(t, name+": failed", tt.server.Failed(), tt.failed)
			expect(t, name+": troubled", tt.server.IsTroubled(), tt.troubled)
		}
	})
}

func TestTheLatestResultExplainsAServerThatIsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, nil, withChecks(2))
		f.report(pass, pass)

		f.report(check.Result{Outcome: check.Pass, Reason: "newer"})

		expect(t, "reason", f.Reason(), "newer")
	})
}

func TestARuleCanKeepAServerUpDespiteAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		either := &model.CheckGroup{Least: 1, Parts: []model.CheckGroupItem{{Check: 0}, {Check: 1}}}
		f := after(t, nil, withChecks(2), func(d *Declaration) { d.Rule = either })

		f.report(fail, pass)

		expect(t, "state", f.State(), model.StateUp)
		expect(t, "reason", f.Result().Reason, "ok")
	})
}

func TestASuspectServerIsTroubledButStaysUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass))
		suspension := model.Suspension{Since: time.Now(), Reason: "resets"}

		f.SetSuspension(suspension)
		expect(t, "suspension", f.View(nil).Suspect, suspension)
		expect(t, "state", f.State(), model.StateUp)
		expect(t, "troubled", f.IsTroubled(), true)

		f.SetSuspension(model.Suspension{})
		expect(t, "troubled afterwards", f.IsTroubled(), false)
	})
}

func TestAViewIsCachedUntilTheServerChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass))
		entry := &ipvs.Entry{Destinations: []ipvs.DestinationEntry{{Destination: f.Destination(), Active: 7}}}

		f.KeepView(entry)
		expect(t, "cached", f.HasView(), true)
		expect(t, "connections in the cached view", f.View(nil).Active, 7)

		f.report(fail)
		expect(t, "state after a change", f.View(entry).State, model.StateDown)
		expect(t, "cached after a change", f.HasView(), false)
	})
}
