package engine

import (
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/stall"
)

func TestAWindowFollowsTheClockWhenItIsSet(t *testing.T) {
	l := idleLoop(t.Context())
	now := time.Now()
	l.windows.Declare([]*model.Window{
		{Starts: model.Once(now.Round(0).Add(time.Hour)), Duration: time.Hour, Maintenance: []string{"web1"}},
	}, now)
	for _, step := range []struct {
		shift  time.Duration
		active bool
	}{{90 * time.Minute, true}, {time.Hour, false}, {-time.Hour, true}, {-time.Hour, false}} {
		now = shiftClock(now, step.shift)
		l.handleStall(stall.Stall{ClockShift: step.shift}, now)
		if got := len(l.windows.Maintenance()) > 0; got != step.active {
			t.Errorf("after a shift of %v: active is %v", step.shift, got)
		}
	}
}
