package stall

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"
)

func TestAStallIsNotATimeWithoutWork(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct{ passed, wall, stopped, shift time.Duration }{
		"the usual time":                   {s / 4, s / 4, 0, 0},
		"a busy machine":                   {s, s, 0, 0},
		"the process was stopped":          {30 * s, 30 * s, 30 * s, 0},
		"the machine was suspended":        {s / 4, 3600*s + s/4, 0, 3600 * s},
		"the clock was set back":           {s / 4, -3600 * s, 0, -3600*s - s/4},
		"the clock was set a little":       {s / 4, s, 0, 0},
		"stopped while the clock was set":  {5 * s, 15 * s, 5 * s, 10 * s},
		"a leap second that was inserted":  {s / 4, s/4 - s, 0, 0},
		"a slewed clock, as by NTP, a day": {s / 4, s/4 + s/2000, 0, 0},
	} {
		if stopped, shift := measure(c.passed, c.wall); stopped != c.stopped || shift != c.shift {
			t.Errorf("%s: got %v and %v, want %v and %v", name, stopped, shift, c.stopped, c.shift)
		}
	}
}

func TestEachStallCountsOnce(t *testing.T) {
	d := NewDetector(slog.New(slog.DiscardHandler))
	start := d.seen
	for _, look := range []struct {
		at   time.Duration
		want int
	}{{250 * time.Millisecond, 0}, {1200 * time.Millisecond, 0}, {20 * time.Second, 1}, {19 * time.Second, 1}, {20 * time.Second, 1}, {40 * time.Second, 2}} {
		if got := d.Detect(start.Add(look.at)); got.Number != look.want {
			t.Errorf("after %v: got %d stalls, want %d", look.at, got.Number, look.want)
		}
	}
}

func TestStallsAreLoggedOnceAMinuteAndClockShiftsAlways(t *testing.T) {
	const s = time.Second
	d := NewDetector(slog.New(slog.DiscardHandler))
	for _, c := range []struct {
		at, shift time.Duration
		want      bool
	}{
		{0, 0, true}, {10 * s, 0, false}, {20 * s, -time.Hour, true}, {20*s + s/2, time.Hour, false}, {22 * s, 1, true},
		{70 * s, 0, false}, {82 * s, 0, true},
	} {
		if got := d.shouldLog(c.shift, d.seen.Add(c.at)); got != c.want {
			t.Errorf("after %v, the clock set by %v: logged %v, want %v", c.at, c.shift, got, c.want)
		}
	}
}

func TestLoggingAStallBlocksNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := make(blockedLog)
		d := NewDetector(slog.New(slog.NewTextHandler(log, nil)))
		d.seen = d.seen.Add(-time.Minute)
		go d.Detect(time.Now())
		synctest.Wait()
		if got := d.Detect(time.Now()); got.Number != 1 {
			t.Errorf("got %d stalls, want 1", got.Number)
		}
		close(log)
	})
}

type blockedLog chan struct{}

func (s blockedLog) Write(text []byte) (int, error) {
	<-s
	return len(text), nil
}
