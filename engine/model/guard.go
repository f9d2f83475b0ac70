package model

import (
	"context"
	"fmt"
	"time"

	"luavs/internal/clock/pausable"
)

// Guard calls run, which is code outside the engine's control, such as a check or a policy function. The context that
// run gets is cancelled after limit, and a panic in run is returned as an error. If ctx has an [pausable.Clock], its
// pauses do not count towards the limit.
//
// The arguments code and result are nouns for error messages. With "check" and "answer", a panic gives the error
// "check panicked: ...", and the cause of the context's timeout is "no answer within 1s".
func Guard(ctx context.Context, limit time.Duration, code, result string, run func(context.Context) error) error {
	return guard(ctx, limit, code, timeoutError{result: result, limit: limit}, run)
}

// guard is [Guard] with the given cause for a timeout.
func guard(ctx context.Context, limit time.Duration, code string, cause error, run func(context.Context) error) (err error) {
	ctx, cancel := pausable.WithTimeout(ctx, limit, cause)
	defer cancel()

	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%s panicked: %v", code, p)
		}
	}()
	return run(ctx)
}

// timeoutError is the cause of a timeout in [Guard]. Nearly all calls finish in time, so it formats its message only
// on demand.
type timeoutError struct {
	result string
	limit  time.Duration
}

func (e timeoutError) Error() string { return fmt.Sprintf("no %s within %v", e.result, e.limit) }
