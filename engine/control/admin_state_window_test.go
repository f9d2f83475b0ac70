package control

import (
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/clock/stall"
)

func TestAMaintenanceWindowFollowsTheClockWhenItIsSet(t *testing.T) {
	now := time.Now()
	window := &model.Window{
		Starts:      schedule.Once(now.Round(0).Add(time.Hour)),
		Duration:    time.Hour,
		Maintenance: []string{"web1"},
	}
	l := idleLoop(t.Context())
	l.windows.Declare([]*model.Window{window}, now)

	// The shifts add up.
	steps := []struct {
		name       string
		shift      time.Duration
		wantActive bool
	}{
		{"forward into the window", 90 * time.Minute, true},
		{"forward past its end", time.Hour, false},
		{"back into the window", -time.Hour, true},
		{"back before its start", -time.Hour, false},
	}
	for _, tt := range steps {
		now = shiftClock(now, tt.shift)

		l.handleStall(stall.Stall{ClockShift: tt.shift}, now)

		if got := len(l.windows.Maintenance()) > 0; got != tt.wantActive {
			t.Errorf("%s: the window is active: got %v, want %v", tt.name, got, tt.wantActive)
		}
	}
}
