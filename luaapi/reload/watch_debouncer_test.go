package reload

import (
	"testing"
	"testing/synctest"
	"time"
)

// signalTimes returns the times, counted from now, at which a signal is raised within a minute.
func signalTimes(s signal) (times []time.Duration) {
	began := time.Now()
	end := time.After(time.Minute)
	for {
		select {
		case <-s:
			times = append(times, time.Since(began))
		case <-end:
			return times
		}
	}
}

func TestDebouncerNotifiesAfterQuietTime(t *testing.T) {
	const ms = time.Millisecond
	for name, tt := range map[string]struct {
		changes  int
		interval time.Duration
		want     []time.Duration
	}{
		"one change":      {1, time.Second, []time.Duration{quietTime}},
		"a burst":         {20, 50 * ms, []time.Duration{950*ms + quietTime}},
		"two changes":     {2, time.Second, []time.Duration{quietTime, time.Second + quietTime}},
		"endless changes": {200, 60 * ms, []time.Duration{maxDelay, 2*maxDelay + 40*ms, 11940*ms + quietTime}},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := newDebouncer()
			defer d.close()

			go func() {
				for range tt.changes {
					d.notify()
					time.Sleep(tt.interval)
				}
			}()

			expect(t, "signals for "+name, signalTimes(d.ready), tt.want)
		})
	}
}
