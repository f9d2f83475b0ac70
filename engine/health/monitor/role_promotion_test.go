package monitor

import (
	"fmt"
	"testing"
	"testing/synctest"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine/model"
)

func inRun(id check.RunID, result check.Result) check.Result {
	result.RunID = id
	return result
}

// One of the three directors knows only the votes of the others.
func TestAllDirectorsTellAPromotionFromARestart(t *testing.T) {
	for name, tt := range map[string]struct {
		history results
		want    bool
	}{
		"never a standby":           {results{refused, inRun(1, passed)}, false},
		"still a standby":           {results{inRun(1, standby)}, false},
		"the same run":              {results{inRun(1, standby), inRun(1, passed)}, true},
		"the same after an outage":  {results{inRun(1, standby), refused, inRun(1, passed)}, true},
		"another run":               {results{inRun(1, standby), inRun(2, passed)}, false},
		"another run, then no ID":   {results{inRun(1, standby), inRun(2, passed), passed}, false},
		"no ID, then another run":   {results{inRun(1, standby), standby, inRun(2, passed)}, false},
		"a restart as a standby":    {results{inRun(1, standby), inRun(2, standby), inRun(2, passed)}, true},
		"a restart as the primary":  {results{inRun(1, standby), inRun(1, passed), inRun(2, passed)}, false},
		"no ID":                     {results{standby, passed}, true},
		"no ID after an outage":     {results{standby, refused, passed}, false},
		"no ID after being full":    {results{standby, busy, passed}, false},
		"no ID after a local fault": {results{standby, couldNotRun, passed}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			first := tt.history[0]
			c := newCluster(t, first, first, first)
			for _, result := range tt.history[1:] {
				for _, d := range c {
					d.finds = result
				}
				c.settle()
			}

			for i, d := range c {
				expect(t, fmt.Sprintf("%s, director %d", name, i+1), d.monitor.WasPromoted(), tt.want)
			}
		})
	}
}

func TestAStandbyThatWasSavedWithoutItsRunMayHaveRestarted(t *testing.T) {
	m := monitorAfter(patientCheck())
	saved := []model.SavedCheck{{ID: m.check.ID, State: stateDown, Standby: true, Cause: check.Verdict}}
	m.RestoreStandbyRun(saved)
	m.Restore(saved, stateDown, "")

	report(m, inRun(1, passed))

	expect(t, "promoted", m.WasPromoted(), false)
}

func TestThePromotionOfAReplacedPrimaryDoesNotCountAgain(t *testing.T) {
	first, second := databases(true)
	report(second, inRun(2, standby), inRun(2, passed))
	report(first, inRun(1, standby), inRun(1, passed))
	report(second, refused)
	expect(t, "the replaced primary", second.State(), stateDown)

	report(second, inRun(2, passed))
	report(first, refused)

	expect(t, "the current primary", first.State(), stateUp)
}

// A movedProbe is a check that an edit has given another position, and so another ID.
type movedProbe struct{ checks.TCP }

func (movedProbe) HistoryKey() string { return "its first position" }

func TestAMovedCheckRemembersTheRunOfAStandbyAcrossARestart(t *testing.T) {
	moved := patientCheck()
	moved.Probe = &movedProbe{}
	saved := monitorAfter(moved, inRun(1, standby)).Saved()
	m := monitorAfter(moved)
	m.RestoreStandbyRun([]model.SavedCheck{saved})

	report(m, inRun(1, passed))

	expect(t, "promoted", m.WasPromoted(), true)
}
