package monitor

import (
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

func exceptAtNoon() model.Check {
	check := tcpCheck()
	check.Gate.Except = &model.Window{Name: "backup", Starts: schedule.Once(noon), Duration: time.Hour}
	return check
}

func TestAWindowNeitherTakesAServerDownNorBringsADeadOneUp(t *testing.T) {
	for _, state := range []model.State{stateUp, stateDown} {
		m := monitorAfter(exceptAtNoon())
		m.Assume(state, "")

		report(m, refused)

		expect(t, "the state", m.State(), state)
	}
}

func TestACheckRunsOnDemandOnlyIfAllowedAndNotSuspended(t *testing.T) {
	tests := []struct {
		name      string
		isAllowed bool
		at        time.Time
		want      bool
	}{
		{"before the window", true, noon.Add(-time.Minute), true},
		{"in the window", true, noon, false},
		{"not allowed", false, noon.Add(-time.Minute), false},
	}
	for _, tt := range tests {
		check := exceptAtNoon()
		check.OnDemand = tt.isAllowed
		run, _ := monitorAfter(check).PrepareRun(tt.at)
		expect(t, tt.name, run != nil, tt.want)
	}
}

func TestAWindowDoesNotSuspendACheckThatGivesWeightZero(t *testing.T) {
	// The server's weight is 1.
	for advice, wantSuspended := range map[check.Advice]bool{
		{Kind: check.SetWeight, Value: 0}:   false,
		{Kind: check.ScaleWeight, Value: 0}: false,
		{Kind: check.AddWeight, Value: -1}:  false,

		{}:                                   true,
		{Kind: check.ScaleWeight, Value: 10}: true,
		{Kind: check.AddWeight, Value: 0}:    true,
	} {
		m := monitorAfter(exceptAtNoon())
		m.Assume(stateUp, "")
		m.setAdvice(advice)

		isSuspended := m.owningSet().suspendDuringWindow(m, noon)

		expect(t, "suspended with "+advice.String(), isSuspended, wantSuspended)
	}
}
