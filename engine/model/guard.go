package model

import (
	"context"
	"fmt"
	"time"
)

// Guard runs code outside the engine's control, such as a check or a policy function, within
// a time limit. If the code panics, that is its error. Code and result name the code and what
// it should return, for messages such as "no answer within 1s", the cause of the timeout.
func Guard(ctx context.Context, limit time.Duration, code, result string, run func(context.Context) error) (err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, overdue{result, limit})
	defer cancel()
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%s panicked: %v", code, p)
		}
	}()
	return run(ctx)
}

// overdue is the cause of a timeout. Nearly all runs end in time, so its text is made only on demand.
type overdue struct {
	result string
	limit  time.Duration
}

func (o overdue) Error() string { return fmt.Sprintf("no %s within %v", o.result, o.limit) }
