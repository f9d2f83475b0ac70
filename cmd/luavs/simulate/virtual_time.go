package simulate

import (
	"errors"
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

// ErrTooLong is the error of a story that has not ended within its real time. It cannot be stopped, so no
// other one may follow.
var ErrTooLong = errors.New("the simulation takes too much real time: simulate a shorter time, or raise --timeout")

// inVirtualTime runs f where time passes as soon as all goroutines wait, and returns when all have ended.
//
// synctest uses nothing of its testing.T while no test fails. Go does not promise that; the tests of this
// package fail first if it changes.
func inVirtualTime(limit time.Duration, f func() error) error {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // what happens at one instant has the same order each time
	ended, tooLong := make(chan error, 1), time.After(limit)
	go func() {
		var err error
		defer func() {
			if stuck := recover(); stuck != nil {
				err = errors.Join(err, fmt.Errorf("the simulation is stuck: %v", stuck))
			}
			ended <- err
		}()
		synctest.Test(new(testing.T), func(*testing.T) { err = f() })
	}()
	select {
	case err := <-ended:
		return err
	case <-tooLong:
		return ErrTooLong
	}
}

// pass lets time pass, and all be done that is due until then.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}
