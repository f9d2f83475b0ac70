package servertest

import (
	"fmt"
	"testing"
	"time"
)

// Patience is how long [Await] waits. It only ends a test that would hang, so it allows for a very busy machine.
const Patience = 3 * time.Minute

// The pauses of Poll are a tenth of the time that it has waited, because many conditions start a program.
const (
	firstPause   = 5 * time.Millisecond
	longestPause = time.Second
	pauseShare   = 10
)

// Await waits until condition returns nil. Its error describes the state that it saw: the test fails with the last one.
func Await(t testing.TB, condition func() error) {
	t.Helper()
	AwaitWithin(t, Patience, condition)
}

// AwaitWithin is [Await] with a limit of its own. A limit below [Patience] makes a test depend on the speed of the
// machine, so the tests of LuaVS have none.
func AwaitWithin(t testing.TB, limit time.Duration, condition func() error) {
	t.Helper()
	if err := Poll(limit, nil, condition); err != nil {
		t.Fatal(err)
	}
}

// Poll is [AwaitWithin] for a caller that handles the failure. It also gives up once ended is closed, as when the
// process that should meet the condition has exited; ended may be nil. The error wraps the last one of condition.
func Poll(limit time.Duration, ended <-chan struct{}, condition func() error) error {
	began := time.Now()
	for {
		// Only a state that was read after the limit is a failure, however long this process was kept from running.
		waited := time.Since(began)
		err := condition()
		if err == nil {
			return nil
		}
		if waited > limit {
			return fmt.Errorf("after %v: %w", limit, err)
		}
		pause := min(firstPause+time.Since(began)/pauseShare, longestPause)
		select {
		case <-ended:
			return fmt.Errorf("ended early: %w", err)
		case <-time.After(pause):
		}
	}
}

// Want makes the result of a condition: nil if it holds, and otherwise an error that describes the state.
func Want(holds bool, format string, args ...any) error {
	if holds {
		return nil
	}
	return fmt.Errorf(format, args...)
}
