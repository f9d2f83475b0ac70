package server

import (
	"testing"
	"testing/synctest"

	"luavs/checks/check"
	"luavs/engine/model"
)

func TestAServerGetsTheReasonOfTheCheckForItsOwnRole(t *testing.T) {
	needing := func(least int, parts ...model.CheckGroupItem) *model.CheckGroup {
		return &model.CheckGroup{Least: least, Parts: parts}
	}
	at := func(i int) model.CheckGroupItem { return model.CheckGroupItem{Check: i} }
	either := needing(1, at(0), at(1))
	eitherPair := needing(1, model.CheckGroupItem{Rule: needing(2, at(0), at(1))}, model.CheckGroupItem{Rule: needing(2, at(2), at(3))})
	lags := check.Result{Outcome: check.Fail, Cause: check.Status, Reason: "lags"}
	orphanedStandby := orphan
	orphanedStandby.Standby = true

	for name, tt := range map[string]struct {
		rule    *model.CheckGroup
		results []check.Result
		want    string
	}{
		"the other role comes first":    {either, results(standby, lags), "lags"},
		"its own role comes first":      {either, results(lags, standby), "lags"},
		"no role is accepted":           {either, results(standby, standby), "standby"},
		"an orphan":                     {either, results(orphanedStandby, lags), "orphan"},
		"no role is involved":           {either, results(fail, lags), "refused"},
		"all checks are needed":         {nil, results(standby, lags), "standby"},
		"a check for the other role":    {eitherPair, results(standby, fail, pass, lags), "lags"},
		"two of three":                  {needing(2, at(0), at(1), at(2)), results(standby, pass, lags), "lags"},
		"two of three are out of reach": {needing(2, at(0), at(1), at(2)), results(standby, standby, lags), "standby"},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := after(t, nil, withChecks(len(tt.results)), func(d *Declaration) { d.Rule = tt.rule })

			f.report(tt.results...)

			// Handlers and remedies act on the rest of the result, so that stays the first check's.
			want := tt.results[0]
			want.Reason = tt.want
			expect(t, name+": result", f.Result(), want)
			expect(t, name+": reason", f.Reason(), tt.want)
		})
	}
}
