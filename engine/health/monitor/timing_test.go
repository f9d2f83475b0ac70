package monitor

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

func TestTheStateOfACheckChoosesItsNextRun(t *testing.T) {
	const (
		every = 10 * time.Second
		fast  = time.Second
		slow  = time.Minute
		quick = 100 * time.Millisecond
	)
	up := model.Health{State: model.StateUp}
	falling := model.Health{State: model.StateUp, Progress: 1}
	down := model.Health{State: model.StateDown}
	rising := model.Health{State: model.StateDown, Progress: 1}
	fastAndSlow := model.Check{Fast: fast, Slow: slow}

	// Each run is due at noon and starts on time. The next one is expected so long after noon.
	tests := []struct {
		name   string
		check  model.Check
		health model.Health
		took   time.Duration
		want   time.Duration
	}{
		{"up follows the schedule", fastAndSlow, up, quick, every},
		{"up skips the runs that a long run has missed", model.Check{}, up, 25 * time.Second, 3 * every},
		{"falling counts Fast from the start of the run", fastAndSlow, falling, quick, fast},
		{"falling waits for the end of the run", fastAndSlow, falling, 5 * time.Second, 5 * time.Second},
		{"falling uses a Fast that is longer than the interval", model.Check{Fast: 2 * every}, falling, quick, 2 * every},
		{"falling without Fast follows the schedule", model.Check{Slow: slow}, falling, quick, every},
		{"down uses Slow", fastAndSlow, down, quick, slow},
		{"down uses a Slow that is shorter than the interval", model.Check{Slow: fast}, down, quick, fast},
		{"down without Slow follows the schedule", model.Check{Fast: fast}, down, quick, every},
		{"rising uses Fast", fastAndSlow, rising, quick, fast},
		{"rising without Fast follows the schedule", model.Check{Slow: slow}, rising, quick, every},
	}
	for _, tt := range tests {
		tt.check.Schedule = schedule.Every(every)
		endedAt := noon.Add(tt.took)
		run := runTimes{endedAt: endedAt, took: tt.took}
		m := &Monitor{check: &tt.check, health: tt.health, lastRun: run, scheduledAt: noon}

		got := m.advanceSchedule(endedAt).Sub(noon)

		if got != tt.want {
			t.Errorf("%s: the next run is after %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestJitterStaysBelowItsLimitAndDoesNotAddUp(t *testing.T) {
	check := model.Check{Schedule: schedule.Every(10 * time.Second), Jitter: 3 * time.Second}
	m := &Monitor{check: &check, health: model.Health{State: model.StateUp}, scheduledAt: noon}

	var delays []time.Duration
	scheduled := noon
	for range 1000 {
		due := m.advanceSchedule(scheduled)
		scheduled = scheduled.Add(10 * time.Second)
		delays = append(delays, due.Sub(scheduled))
	}

	if got := slices.Min(delays); got < 0 {
		t.Errorf("the shortest delay is %v, want no early run", got)
	}
	if got := slices.Max(delays); got < check.Jitter/2 || got >= check.Jitter {
		t.Errorf("the longest delay is %v, want it just below %v", got, check.Jitter)
	}
}

func TestJitterAlsoDelaysTheRunsOfACheckThatIsDown(t *testing.T) {
	check := model.Check{Schedule: schedule.Every(10 * time.Second), Slow: time.Minute, Jitter: 3 * time.Second}
	m := &Monitor{check: &check, health: model.Health{State: model.StateDown}, scheduledAt: noon}
	m.lastRun.endedAt = noon

	delay := m.advanceSchedule(noon).Sub(noon.Add(check.Slow))

	if delay < 0 || delay >= check.Jitter {
		t.Errorf("the run is delayed by %v, want from 0 to %v", delay, check.Jitter)
	}
}

func TestOnlyTheIntervalDeterminesTheTimeBetweenBatches(t *testing.T) {
	// Package schedule divides an interval into steps, and the checks that are due in one step run as a batch. A step
	// is 50ms, unless the interval would then have fewer than 20 steps or more than 250.
	tests := []struct {
		servers int
		every   time.Duration
		want    time.Duration
	}{
		{30, time.Second, 50 * time.Millisecond},
		{300, time.Second, 50 * time.Millisecond},
		{3000, time.Second, 50 * time.Millisecond},
		{300, 100 * time.Millisecond, 5 * time.Millisecond},
		{300, 10 * time.Second, 50 * time.Millisecond},
		{300, time.Minute, 240 * time.Millisecond},
	}
	for _, tt := range tests {
		t.Run(fmt.Sprintf("%d every %v", tt.servers, tt.every), func(t *testing.T) {
			check := tcpCheck()
			check.Schedule = schedule.Every(tt.every)
			var servers []*fakeServer
			for i := range tt.servers {
				servers = append(servers, newServer(fmt.Sprintf("192.168.%d.%d", i/250, i%250+1), check))
			}
			loop := newLoop()
			loop.load(config.Config{}, servers...)

			// A check reaches its final position in the interval with its third run.
			var positions []time.Duration
			for _, m := range loop.set.all {
				second := m.advanceSchedule(noon)
				third := m.advanceSchedule(second)
				fourth := m.advanceSchedule(third)
				if got := fourth.Sub(third); got != tt.every {
					t.Fatalf("two runs are %v apart, want %v", got, tt.every)
				}
				positions = append(positions, third.Sub(noon)%tt.every)
			}

			if got := shortestGap(positions); got != tt.want {
				t.Errorf("batches are %v apart, want %v", got, tt.want)
			}
		})
	}
}

// shortestGap returns the smallest difference between two unequal positions. It reorders its argument.
func shortestGap(positions []time.Duration) time.Duration {
	slices.Sort(positions)
	positions = slices.Compact(positions)
	var gaps []time.Duration
	for i := 1; i < len(positions); i++ {
		gaps = append(gaps, positions[i]-positions[i-1])
	}
	return slices.Min(gaps)
}
