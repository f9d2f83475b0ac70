package evidence

import (
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/internal/clock/stall"
)

var stallUntilNoon = stall.Stall{Number: 1, Ended: noon}

func TestOnlyFailuresThatOverlapAStallAreIgnored(t *testing.T) {
	tests := []struct {
		name      string
		stall     stall.Stall
		result    check.Result
		startedAt time.Time
		want      bool
	}{
		{"a failure without a stall", stall.Stall{}, timedOut, noon, false},
		{"a failure that began during the stall", stallUntilNoon, timedOut, noon.Add(-time.Minute), true},
		{"a failure that began within the grace", stallUntilNoon, timedOut, noon.Add(stallGrace / 2), true},
		{"a failure that began after the grace", stallUntilNoon, timedOut, noon.Add(stallGrace), false},
		{"a pass that began during the stall", stallUntilNoon, passed, noon.Add(-time.Minute), false},
	}
	for _, tt := range tests {
		run := Run{LastStall: tt.stall, Result: tt.result, StartedAt: tt.startedAt}

		discardAfterStall(&run)

		if got := run.Repeat == AsAtStartup; got != tt.want {
			t.Errorf("%s: ignored = %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestStallsCannotHideFailuresForever(t *testing.T) {
	var memory Memory

	for failure := 1; failure <= maxIgnoredFailures+1; failure++ {
		run := Run{LastStall: stallUntilNoon, Result: timedOut, StartedAt: noon, Memory: memory}
		discardAfterStall(&run)
		memory = run.Memory

		got := run.Repeat == AsAtStartup
		if want := failure <= maxIgnoredFailures; got != want {
			t.Errorf("failure %d: ignored = %v, want %v", failure, got, want)
		}
	}
}
