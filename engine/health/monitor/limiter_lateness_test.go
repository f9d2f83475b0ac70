package monitor

import (
	"testing"
	"time"

	"luavs/internal/clock/stall"
)

func TestALateStartIsAProblemForAWhileUnlessAStallExplainsIt(t *testing.T) {
	tests := []struct {
		name                   string
		delay, sinceStall, age time.Duration
		want                   bool
	}{
		{"on time", maxStartDelay, time.Hour, 0, false},
		{"late", time.Minute, time.Hour, recoveryTime - time.Second, true},
		{"recovered", time.Minute, time.Hour, recoveryTime, false},
		{"after a stall", time.Minute, maxStartDelay, 0, false},
	}
	for _, tt := range tests {
		set := newLoop().set
		set.Stalled(stall.Stall{Ended: noon.Add(-tt.sinceStall)}, noon)

		set.recordLateness(tt.delay, noon)
		set.Refresh(noon.Add(tt.age))

		expect(t, tt.name, set.Problem(noon.Add(tt.age)) != "", tt.want)
	}
}
