package monitor

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/schedule"
)

func TestNextRunOfAMonitor(t *testing.T) {
	const every, fast, slow = 10 * time.Second, time.Second, time.Minute
	steady, deciding := health.Health{State: health.StateUp}, health.Health{State: health.StateUp, Progress: 1}
	down, rising := health.Health{State: health.StateDown}, health.Health{State: health.StateDown, Progress: 1}
	for _, tt := range []struct {
		name   string
		check  model.Check
		health health.Health
		took   time.Duration // of the run that started at noon, when it was due
		want   time.Duration // after noon
	}{
		{"up: by the schedule", model.Check{Fast: fast, Slow: slow}, steady, time.Second, every},
		{"failing: Fast after the start of the run", model.Check{Fast: fast, Slow: slow}, deciding, 100 * time.Millisecond, fast},
		{"failing: not before the end of the run", model.Check{Fast: fast, Slow: slow}, deciding, 5 * time.Second, 5 * time.Second},
		{"failing: not later than by the schedule", model.Check{Fast: 11 * time.Second}, deciding, time.Second, every},
		{"failing, without Fast", model.Check{Slow: slow}, deciding, time.Second, every},
		{"down: Slow", model.Check{Fast: fast, Slow: slow}, down, time.Second, slow},
		{"down, without Slow", model.Check{Fast: fast}, down, time.Second, every},
		{"rising: Fast", model.Check{Fast: fast, Slow: slow}, rising, 100 * time.Millisecond, fast},
		{"rising, without Fast", model.Check{Slow: slow}, rising, time.Second, every},
		{"down, with Slow shorter than the interval", model.Check{Slow: fast}, down, 100 * time.Millisecond, fast},
		{"a run longer than the interval", model.Check{}, steady, 25 * time.Second, 30 * time.Second},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.check.Schedule = model.Every(every)
			m := &Monitor{check: &tt.check, health: tt.health, took: tt.took, at: noon.Add(tt.took), scheduledAt: noon, phase: schedule.Phase("x")}
			if got := m.next(noon.Add(tt.took)).Sub(noon); got != tt.want {
				t.Errorf("got %v after it started, want %v", got, tt.want)
			}
		})
	}
}

func TestJitterStaysBelowItsLimitAndDoesNotAddUp(t *testing.T) {
	const every, jitter = 10 * time.Second, 3 * time.Second
	m := &Monitor{check: &model.Check{Schedule: model.Every(every), Jitter: jitter}, health: health.Health{State: health.StateUp}, scheduledAt: noon, phase: schedule.Phase("x")}
	latest := time.Duration(0)
	for i := range 1000 {
		due := noon.Add(time.Duration(i+1) * every)
		late := m.next(due.Add(time.Millisecond - every)).Sub(due)
		if late < 0 || late >= jitter {
			t.Fatalf("run %d is %v late, want less than %v", i, late, jitter)
		}
		latest = max(latest, late)
	}
	if latest < jitter/2 {
		t.Errorf("the latest of 1000 runs was only %v late", latest)
	}
	m.check.Slow, m.health = time.Minute, health.Health{State: health.StateDown}
	m.at = noon.Add(time.Hour)
	if late := m.next(noon.Add(time.Hour)).Sub(noon.Add(time.Hour + time.Minute)); late < 0 || late >= jitter {
		t.Errorf("a slow run is %v late, want less than %v", late, jitter)
	}
}

func TestAPolicyOfMediumSizeStartsItsChecksInLongSteps(t *testing.T) {
	for _, tt := range []struct {
		checks int
		every  time.Duration
		step   time.Duration // the shortest time between two batches
	}{
		{leastForLongSteps - 1, time.Second, 20 * time.Millisecond},
		{leastForLongSteps, time.Second, 50 * time.Millisecond},
		{mostForLongSteps, time.Second, 50 * time.Millisecond},
		{mostForLongSteps + 1, time.Second, 20 * time.Millisecond},
		{leastForLongSteps, 10 * time.Second, 50 * time.Millisecond},
		{leastForLongSteps, 100 * time.Millisecond, 5 * time.Millisecond},
		{leastForLongSteps, time.Minute, 240 * time.Millisecond},
	} {
		t.Run(fmt.Sprintf("%d every %v", tt.checks, tt.every), func(t *testing.T) {
			check := tcpCheck(0)
			check.Schedule = model.Every(tt.every)
			servers := map[*fakeServer][]*Monitor{}
			for i := range tt.checks {
				servers[serverOf(destAt(fmt.Sprintf("192.168.%d.%d", i/250, i%250+1)), check)] = nil
			}
			s, _ := newSet(nil)
			s.load(model.Config{}, servers)

			var phases []time.Duration
			for _, m := range s.all {
				third := m.next(m.next(noon))
				fourth := m.next(third)
				if fourth.Sub(third) != tt.every {
					t.Fatalf("two runs are %v apart", fourth.Sub(third))
				}
				phases = append(phases, fourth.Sub(noon)%tt.every)
			}
			if got := shortestGap(phases); got != tt.step {
				t.Errorf("batches are %v apart, want %v", got, tt.step)
			}
		})
	}
}

// shortestGap returns the least difference between two different times.
func shortestGap(times []time.Duration) time.Duration {
	times = slices.Compact(slices.Sorted(slices.Values(times)))
	var gaps []time.Duration
	for i, later := range times[1:] {
		gaps = append(gaps, later-times[i])
	}
	return slices.Min(gaps)
}
