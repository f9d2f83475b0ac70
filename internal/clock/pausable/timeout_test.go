package pausable

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

var errLate = errors.New("late")

func TestOverlappingPausesPostponeATimeoutOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := Start(t.Context())
		pause := func(d time.Duration) {
			Of(ctx).Pause()
			time.Sleep(d)
			Of(ctx).Resume()
		}
		pause(time.Hour) // This is over before the timeout begins.
		want := time.Now().Add(6 * time.Second)
		limited, cancel := WithTimeout(ctx, time.Second, errLate)
		defer cancel()

		go pause(3 * time.Second)
		pause(5 * time.Second)
		<-limited.Done()

		deadline, _ := limited.Deadline()
		if !time.Now().Equal(want) || !deadline.Equal(want) {
			t.Errorf("it ended at %v with the deadline %v, want %v", time.Now(), deadline, want)
		}
		if limited.Err() != context.DeadlineExceeded || context.Cause(limited) != errLate {
			t.Errorf("got %v with the cause %v", limited.Err(), context.Cause(limited))
		}
	})
}

func TestAPausedTimeoutCanBeCancelled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, reload := context.WithCancel(Start(t.Context()))
		limited, cancel := WithTimeout(ctx, time.Second, errLate)
		defer cancel()
		Of(ctx).Pause()
		time.Sleep(time.Minute)

		reload()

		if limited.Err() != context.Canceled {
			t.Errorf("got %v, want %v", limited.Err(), context.Canceled)
		}
	})
}

func TestPausesEndWithTheTenthFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var clock Clock
		clock.Pause()
		for range 2 * maxFailures {
			time.Sleep(time.Second)
			clock.NoteFailure()
		}
		clock.Resume()

		if got, want := clock.Waited(), maxFailures*time.Second; got != want {
			t.Errorf("the clock has waited for %v, want %v", got, want)
		}
	})
}
