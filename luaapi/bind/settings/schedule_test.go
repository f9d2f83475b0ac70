package settings

import (
	"testing"
	"time"

	"luavs/internal/clock/schedule"
)

func TestGridsOfDifferentNamesAreSpread(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	seen := map[time.Time]bool{}
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		g := NewGrid(10*time.Second, name)
		first := g.Next(start)
		if wait := first.Sub(start); wait <= 0 || wait > 10*time.Second {
			t.Errorf("%s: the first run is due after %v, want within 10s", name, wait)
		}
		if got := g.Next(first); got != first.Add(10*time.Second) {
			t.Errorf("%s: after %v comes %v", name, first, got)
		}
		seen[first] = true
	}
	if len(seen) != 5 {
		t.Errorf("%d different times for 5 names", len(seen))
	}
}

func TestADelayHasOneRun(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	var d schedule.Schedule = &Delay{Pause: 5 * time.Second}
	first := d.Next(start)
	if want := start.Add(5 * time.Second); first != want {
		t.Errorf("first %v, want %v", first, want)
	}
	if again := d.Next(start.Add(time.Second)); again != first {
		t.Errorf("asked again before it came: %v, want %v", again, first)
	}
	if after := d.Next(first); !after.IsZero() {
		t.Errorf("afterwards %v, want never", after)
	}
}
