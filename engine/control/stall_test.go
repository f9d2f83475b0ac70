package control

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/internal/clock/schedule"
	"luavs/internal/clock/stall"
)

// A stall is a time in which the process did not run, as in a paused virtual machine. The engine learns in the same way
// that the wall clock was set, from the ClockShift of a stall.

func TestTimesOfDayAreRescheduledOnlyIfTheClockWasSetBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const shift = -10 * time.Hour
		now := time.Now()
		earlier := now.Add(shift)
		l := idleLoop(t.Context())
		job := l.jobs.Start(idleJob(hourly))
		l.jobs.Start(idleJob(schedule.Every(time.Minute)))

		l.handleStall(stall.Stall{}, earlier)
		if got, want := l.queue.When(job), hourly.Next(now); !got.Equal(want) {
			t.Errorf("without a shift of the clock: the hourly job is due at %v, want %v", got, want)
		}

		l.handleStall(stall.Stall{ClockShift: shift}, earlier)
		if got, want := l.queue.When(job), hourly.Next(earlier); !got.Equal(want) {
			t.Errorf("after the clock was set back: the hourly job is due at %v, want %v", got, want)
		}
	})
}

// After a long stall all checks are overdue, and running them together would overload the director.
func TestOverdueChecksAreSpreadOutAfterAStall(t *testing.T) {
	const (
		servers = 199
		spread  = 2 * time.Second
	)
	tests := []struct {
		name       string
		schedule   schedule.Schedule
		clockShift time.Duration
	}{
		{"intervals", schedule.Every(2 * time.Second), 0},
		{"times of day", hourly, 0},
		{"times of day, and the clock was set", hourly, time.Hour},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				check := farmCheck(passes)
				check.Schedule = tt.schedule
				l := idleLoop(t.Context())
				l.activate(sharingFarm(1, servers, check))
				for _, srv := range l.services.servers() {
					l.queue.Schedule(srv.Checks()[0], tt.schedule.Next(time.Now()))
				}
				time.Sleep(90 * time.Minute)

				l.handleStall(stall.Stall{ClockShift: tt.clockShift}, time.Now())

				inFirstTenth := 0
				for _, srv := range l.services.servers() {
					delay := time.Until(l.queue.When(srv.Checks()[0]))
					if delay > spread {
						t.Fatalf("a check is due %v after the stall, want at most %v", delay, spread)
					}
					if delay < spread/10 {
						inFirstTenth++
					}
				}
				if inFirstTenth > 50 {
					t.Errorf("%d of %d checks are due within %v, want at most 50", inFirstTenth, servers, spread/10)
				}
			})
		})
	}
}
