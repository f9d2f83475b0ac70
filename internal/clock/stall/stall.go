package stall

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

const (
	// interval is how often the detector runs by itself.
	interval = 250 * time.Millisecond

	// threshold is the shortest stall, and the smallest shift of the clock that counts as one.
	threshold = time.Second

	// Stalls are logged no more often than this; those in which the clock was set are
	// logged more often, because times of day are others then.
	logEvery      = time.Minute
	logShiftEvery = time.Second
)

// A Stall is a time in which the process did not run: it was stopped, the machine was suspended
// or too busy, or the clock was set.
type Stall struct {
	Number     int       // 1 for the first one; 0: there was none
	Ended      time.Time // when it was over
	ClockShift time.Duration

	duration time.Duration
}

// Detector detects stalls, regularly and at each call of Detect. Call that before handling results, so
// that timeouts during a stall do not count. Any goroutine may use it.
type Detector struct {
	log *slog.Logger

	mu     sync.Mutex
	seen   time.Time // when the process last ran for sure
	last   Stall
	logged time.Time // when a stall was last logged
}

// NewDetector returns a detector that has seen no stall.
func NewDetector(log *slog.Logger) *Detector {
	return &Detector{log: log, seen: time.Now()}
}

// Run runs the detector until ctx ends.
func (d *Detector) Run(ctx context.Context) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			d.Detect(time.Now())
		}
	}
}

// Detect returns the last stall, which may have ended just now.
func (d *Detector) Detect(now time.Time) Stall {
	s, log := d.detect(now)
	if log { // without the lock, because writing the log may block
		d.log.Warn("process stalled or clock changed; ignoring failures of checks that were running",
			"stopped", s.duration.Round(time.Millisecond), "clock_shift", s.ClockShift.Round(time.Millisecond),
			"fix", "if this recurs, give the host more CPU time")
	}
	return s
}

// detect returns the last stall, and whether to log it.
func (d *Detector) detect(now time.Time) (last Stall, log bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	passed, wall := now.Sub(d.seen), now.Round(0).Sub(d.seen.Round(0))
	if passed < 0 {
		return d.last, false // another goroutine took the time later
	}
	d.seen = now
	stopped, shift := measure(passed, wall)
	if stopped == 0 && shift == 0 {
		return d.last, false
	}
	d.last = Stall{Number: d.last.Number + 1, Ended: now, duration: stopped, ClockShift: shift}
	return d.last, d.shouldLog(shift, now)
}

// shouldLog reports whether to log a stall with a shift of the clock.
func (d *Detector) shouldLog(shift time.Duration, now time.Time) bool {
	pause := logEvery
	if shift != 0 {
		pause = logShiftEvery
	}
	if !d.logged.IsZero() && now.Sub(d.logged) < pause {
		return false
	}
	d.logged = now
	return true
}

// Simulate simulates a stall, or a shift of the clock: for tests.
func (d *Detector) Simulate(stopped, shift time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.seen = d.seen.Add(-stopped)
	if shift != 0 {
		d.last = Stall{Number: d.last.Number + 1, Ended: time.Now(), ClockShift: shift}
	}
}

// measure returns for how long the process was stopped, and by how much the wall clock was shifted
// against the monotonic clock; zero up to the threshold. While a machine is suspended only the wall
// clock goes on (CLOCK_MONOTONIC of clock_gettime(2)).
func measure(passed, wall time.Duration) (stopped, shift time.Duration) {
	if passed > threshold {
		stopped = passed
	}
	if d := wall - passed; d.Abs() > threshold {
		shift = d
	}
	return stopped, shift
}
