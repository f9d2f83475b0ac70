package engine

import (
	"context"
	"testing"
	"time"
	"unsafe"

	"luavs/engine/model"
	"luavs/engine/schedule"
	"luavs/engine/stall"
)

// shiftClock returns t as it would be if the clock had been set by d, whole seconds: the wall clock differs,
// the monotonic one does not. In time.Time the wall clock has its seconds above 30 bits of nanoseconds.
func shiftClock(t time.Time, d time.Duration) time.Time {
	wall := (*uint64)(unsafe.Pointer(&t))
	*wall += uint64(int64(d/time.Second)) << 30
	return t
}

func TestSettingTheClockMovesOnlyTheWallClock(t *testing.T) {
	now := time.Now()
	for _, d := range []time.Duration{-time.Hour, time.Hour} {
		set := shiftClock(now, d)
		if wall, passed := set.Round(0).Sub(now.Round(0)), set.Sub(now); wall != d || passed != 0 {
			t.Errorf("set by %v: the wall clock differs by %v, the monotonic one by %v", d, wall, passed)
		}
	}
}

// TestSettingTheClockDelaysNothing sets the clock while a loop waits for a time of day, for intervals, and
// for a time from disk. It runs in real time, because virtual time has no monotonic clock.
func TestSettingTheClockDelaysNothing(t *testing.T) {
	for _, moved := range []time.Duration{-time.Hour, time.Hour, -24 * time.Hour} {
		t.Run(moved.String(), func(t *testing.T) {
			ctx, stop := context.WithCancel(t.Context())
			l := idleLoop(ctx)
			defer l.tasks.Wait()
			defer stop()
			ran := map[string]int{}
			timer := func(name string, at time.Time) {
				l.queue.Schedule(&schedule.Func{Run: func(time.Time) { ran[name]++ }}, at)
			}
			start := time.Now()
			for n := range 30 {
				timer("pause", start.Add(time.Duration(n+1)*time.Second))
			}
			timer("from the disk", start.Add(10*time.Second).Round(0))
			jobs := make(chan bool, 10)
			job := l.jobs.Start(model.Job{
				Name:     "each ten seconds",
				Schedule: tens{},
				Run:      func(context.Context) { jobs <- true },
			})
			l.handleStall(stall.Stall{ClockShift: moved}, shiftClock(start.Add(time.Second), moved))
			if due := l.queue.When(job).Sub(start); due > 11*time.Second {
				t.Errorf("the job is due %v after the start, want at its next time of day", due)
			}
			l.queue.FireDue(shiftClock(start.Add(21*time.Second+time.Millisecond), moved))
			<-jobs
			if ran["pause"] != 21 || ran["from the disk"] != 1 {
				t.Errorf("in 21 seconds ran %v, want 21 pauses and what is from the disk", ran)
			}
			if due := l.queue.When(job).Sub(start); due < 21*time.Second || due > 32*time.Second {
				t.Errorf("the job is due again %v after the start, want at the time of day after that", due)
			}
		})
	}
}

// TestAJobKeepsItsIntervalAfterTheClockWasSetBack covers jobs such as those of notifiers.
func TestAJobKeepsItsIntervalAfterTheClockWasSetBack(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	l := idleLoop(ctx)
	defer l.tasks.Wait()
	defer stop()
	job := l.jobs.Start(model.Job{
		Name:     "notifier",
		Schedule: model.Every(10 * time.Second),
		Run:      func(context.Context) {},
	})
	due := l.queue.When(job)
	l.handleStall(stall.Stall{ClockShift: -time.Hour}, shiftClock(due.Add(-time.Second), -time.Hour))
	l.queue.FireDue(shiftClock(due, -time.Hour))
	if pause := l.queue.When(job).Sub(due); pause != 10*time.Second {
		t.Errorf("the job is due again after %v, want 10s", pause)
	}
}

// tens is a schedule of times of day.
type tens struct{}

func (tens) Next(after time.Time) time.Time {
	return after.Round(0).Truncate(10 * time.Second).Add(10 * time.Second)
}

// TestATimeOfDayComesOnceAfterASmallClockShift sets the clock by less than a stall.
func TestATimeOfDayComesOnceAfterASmallClockShift(t *testing.T) {
	due := time.Date(2026, 3, 1, 12, 0, 10, 0, time.UTC)
	for _, now := range []time.Time{due.Add(-700 * time.Millisecond), due, due.Add(time.Second)} {
		if got, want := schedule.NextAfter(tens{}, due, now), due.Add(10*time.Second); !got.Equal(want) {
			t.Errorf("it ran at %v: got %v, want %v", now, got, want)
		}
	}
}
