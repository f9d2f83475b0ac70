package control

import (
	"context"
	"testing"
	"time"
	"unsafe"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/clock/stall"
)

// These tests use real times, because the virtual time of synctest has no monotonic clock. They pass made-up times to
// the loop instead of waiting.

// shiftClock returns t as it would be if the wall clock had been set by d, which must be whole seconds. The reading of
// the monotonic clock stays the same. Package time offers no way to do that, so this modifies the first word of the
// struct, which holds the seconds of the wall clock above 30 bits of nanoseconds.
func shiftClock(t time.Time, d time.Duration) time.Time {
	const nanosecondBits = 30
	wall := (*uint64)(unsafe.Pointer(&t))
	*wall += uint64(d/time.Second) << nanosecondBits
	return t
}

// This test fails if a new version of Go changes the layout that shiftClock relies on.
func TestShiftClockMovesOnlyTheWallClock(t *testing.T) {
	now := time.Now()
	for _, shift := range []time.Duration{-time.Hour, time.Hour} {
		shifted := shiftClock(now, shift)

		if got := shifted.Round(0).Sub(now.Round(0)); got != shift {
			t.Errorf("the wall clock has moved by %v, want %v", got, shift)
		}
		if got := shifted.Sub(now); got != 0 {
			t.Errorf("the monotonic clock has moved by %v, want 0", got)
		}
	}
}

const everyTenSeconds = timesOfDay(10 * time.Second)

// idleLoopForJobs returns an idle loop. The test does not end before the jobs that the loop has started.
func idleLoopForJobs(t *testing.T) *loop {
	l := idleLoop(t.Context())
	t.Cleanup(l.tasks.Wait)
	return l
}

func TestSettingTheClockDelaysNoTimer(t *testing.T) {
	for _, shift := range []time.Duration{-time.Hour, time.Hour, -24 * time.Hour} {
		t.Run(shift.String(), func(t *testing.T) {
			l := idleLoopForJobs(t)
			start := time.Now()

			// One timer is due after each of the next 30 seconds, by the monotonic clock.
			intervalRuns := 0
			for n := 1; n <= 30; n++ {
				timer := &schedule.Func{Run: func(time.Time) { intervalRuns++ }}
				l.queue.Schedule(timer, start.Add(time.Duration(n)*time.Second))
			}

			// Another one has only a reading of the wall clock, like a time that was restored from disk.
			restoredRuns := 0
			restored := &schedule.Func{Run: func(time.Time) { restoredRuns++ }}
			l.queue.Schedule(restored, start.Add(10*time.Second).Round(0))

			// A job is due at certain times of day.
			jobRan := make(chan struct{}, 10)
			job := l.jobs.Start(model.Job{
				Name:     "at times of day",
				Schedule: everyTenSeconds,
				Run:      func(context.Context) { jobRan <- struct{}{} },
			})

			// The clock is set one second after the start.
			l.handleStall(stall.Stall{ClockShift: shift}, shiftClock(start.Add(time.Second), shift))
			if got := l.queue.When(job).Sub(start); got > 11*time.Second {
				t.Errorf("the job is due %v after the start, want at most 11s", got)
			}

			// Twenty more seconds pass.
			l.queue.FireDue(shiftClock(start.Add(21*time.Second+time.Millisecond), shift))
			<-jobRan
			if intervalRuns != 21 {
				t.Errorf("%d timers have fired in 21 seconds, want 21", intervalRuns)
			}
			if restoredRuns != 1 {
				t.Errorf("the restored timer has fired %d times, want 1", restoredRuns)
			}
			if got := l.queue.When(job).Sub(start); got < 21*time.Second || got > 32*time.Second {
				t.Errorf("the job is due again %v after the start, want between 21s and 32s", got)
			}
		})
	}
}

// Notifiers depend on such jobs, so a longer wait would delay alerts.
func TestAJobKeepsItsIntervalAfterTheClockWasSetBack(t *testing.T) {
	const interval, shift = 10 * time.Second, -time.Hour
	l := idleLoopForJobs(t)
	job := l.jobs.Start(idleJob(schedule.Every(interval)))
	due := l.queue.When(job)

	l.handleStall(stall.Stall{ClockShift: shift}, shiftClock(due.Add(-time.Second), shift))
	l.queue.FireDue(shiftClock(due, shift))

	if got := l.queue.When(job).Sub(due); got != interval {
		t.Errorf("the job is due again after %v, want %v", got, interval)
	}
}

// The loop may notice the change only when it wakes for the job, or while the job waits for the first decision.
func TestASingleRunThatIsDueStaysDueAfterTheClockWasSet(t *testing.T) {
	for _, shift := range []time.Duration{-time.Hour, time.Hour} {
		l := idleLoopForJobs(t)
		due := time.Now().Add(time.Minute)
		job := l.jobs.Start(idleJob(schedule.Once(due)))

		l.handleStall(stall.Stall{ClockShift: shift}, shiftClock(due, shift))

		if got := l.queue.When(job); got.IsZero() || got.After(due) {
			t.Errorf("after a shift of %v: the job is due at %v, want by %v", shift, got, due)
		}
	}
}

// The engine does not notice a small shift of the clock, so a job may run a little before or after its time of day.
func TestATimeOfDayComesOnlyOnceAfterASmallClockShift(t *testing.T) {
	due := time.Date(2026, 3, 1, 12, 0, 10, 0, time.UTC)
	want := due.Add(10 * time.Second)
	for _, ranAt := range []time.Time{due.Add(-700 * time.Millisecond), due, due.Add(time.Second)} {
		got := schedule.NextAfter(everyTenSeconds, due, ranAt)

		if !got.Equal(want) {
			t.Errorf("after a run at %v: the next is due at %v, want %v", ranAt, got, want)
		}
	}
}
