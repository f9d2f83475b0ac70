package pausable

import (
	"context"
	"time"
)

// minPostponement keeps a timeout from spinning if its clock is paused just before the deadline.
const minPostponement = 5 * time.Millisecond

// WithTimeout is [context.WithTimeoutCause], except that pauses of the clock of ctx postpone the deadline. The cause
// must be comparable and not nil.
//
// If there is a clock, contexts that are derived from the result see the timeout as a cancellation with that cause.
// Lua does not tell the two apart, but built-in checks and sources do, which is why they get no clock.
func WithTimeout(ctx context.Context, limit time.Duration, cause error) (context.Context, context.CancelFunc) {
	clock := Of(ctx)
	if clock == nil {
		return context.WithTimeoutCause(ctx, limit, cause)
	}
	t := &timeout{clock: clock, base: time.Now().Add(limit - clock.Waited()), cause: cause}
	t.Context, t.cancel = context.WithCancelCause(ctx)
	timer := time.AfterFunc(limit, t.expireWhenDue)
	return t, func() {
		timer.Stop()
		t.cancel(nil)
	}
}

// A timeout is a context that is due at base plus the waits of its clock.
type timeout struct {
	context.Context
	cancel context.CancelCauseFunc
	cause  error
	clock  *Clock
	base   time.Time
}

func (t *timeout) due() time.Time { return t.base.Add(t.clock.Waited()) }

func (t *timeout) expireWhenDue() {
	for now := time.Now(); now.Before(t.due()); now = time.Now() {
		select {
		case <-time.After(max(time.Until(t.due()), minPostponement)):
		case <-t.Done():
			return
		}
	}
	t.cancel(t.cause)
}

// Deadline returns the deadline that applies unless the clock is paused again.
func (t *timeout) Deadline() (time.Time, bool) {
	due := t.due()
	if outer, ok := t.Context.Deadline(); ok && outer.Before(due) {
		return outer, true
	}
	return due, true
}

// Err implements [context.Context].
func (t *timeout) Err() error {
	err := t.Context.Err()
	if err != nil && context.Cause(t.Context) == t.cause {
		return context.DeadlineExceeded
	}
	return err
}
