package engine

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
	"luavs/engine/stall"
	"luavs/engine/tabletest"
)

// TestTimesOfDayAreRescheduledWhenTheClockWasSetBack has a job at a time of day, and one with an interval.
func TestTimesOfDayAreRescheduledWhenTheClockWasSetBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := idleLoop(t.Context())
		now := time.Now()
		job := l.jobs.Start(model.Job{Name: "hourly", Schedule: hourly{}, Run: func(context.Context) {}})
		l.jobs.Start(model.Job{Name: "in a while", Schedule: model.Every(time.Minute), Run: func(context.Context) {}})
		l.handleStall(stall.Stall{}, now.Add(-10*time.Hour))
		if got, want := l.queue.When(job), (hourly{}).Next(now); !got.Equal(want) {
			t.Errorf("the clock was not set: hourly is due %v, want %v", got, want)
		}
		l.handleStall(stall.Stall{ClockShift: -10 * time.Hour}, now.Add(-10*time.Hour))
		if got, want := l.queue.When(job), (hourly{}).Next(now.Add(-10*time.Hour)); !got.Equal(want) {
			t.Errorf("hourly is due %v, want %v", got, want)
		}
	})
}

// hourly is a schedule of times of day.
type hourly struct{}

func (hourly) Next(after time.Time) time.Time {
	return after.Round(0).Truncate(time.Hour).Add(time.Hour)
}

// TestRunsAreSpreadAfterAStall has all checks of many servers become due at once.
func TestRunsAreSpreadAfterAStall(t *testing.T) {
	for name, tt := range map[string]struct {
		schedule model.Schedule
		shift    time.Duration
	}{
		"intervals":                           {model.Every(2 * time.Second), 0},
		"times of day":                        {hourly{}, 0},
		"times of day, and the clock was set": {hourly{}, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := idleLoop(t.Context())
				c := farm(passes)
				for n := 1; n < 200; n++ {
					srv := c.Services[0].Servers[0]
					srv.Destination.Addr, srv.Checks = tabletest.RIP(n), slices.Clone(srv.Checks)
					srv.Checks[0].Schedule = tt.schedule
					c.Services[0].Servers = append(c.Services[0].Servers, srv)
				}
				c.Services[0].Servers = c.Services[0].Servers[2:]
				l.activate(c)
				for _, srv := range l.services.servers() {
					l.queue.Schedule(srv.Checks()[0], tt.schedule.Next(time.Now()))
				}
				time.Sleep(90 * time.Minute)
				l.handleStall(stall.Stall{ClockShift: tt.shift}, time.Now())
				soon := 0
				for _, srv := range l.services.servers() {
					if due := l.queue.When(srv.Checks()[0]); due.After(time.Now().Add(2 * time.Second)) {
						t.Fatalf("due %v after the stall, want within two seconds", time.Until(due))
					} else if due.Before(time.Now().Add(200 * time.Millisecond)) {
						soon++
					}
				}
				if soon > 50 {
					t.Errorf("%d of 199 checks are due in the first tenth of that", soon)
				}
			})
		})
	}
}
