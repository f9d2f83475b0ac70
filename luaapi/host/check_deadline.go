package host

import (
	"context"
	"time"
)

type checkDeadlineKey struct{}

// WithCheckDeadline marks the deadline of ctx as that of a health check.
func WithCheckDeadline(ctx context.Context) context.Context {
	if deadline, ok := ctx.Deadline(); ok {
		return context.WithValue(ctx, checkDeadlineKey{}, deadline)
	}
	return ctx
}

// CheckDeadline returns when the check that a task works for runs out of time; false outside a check.
func CheckDeadline(ctx context.Context) (time.Time, bool) {
	deadline, ok := ctx.Value(checkDeadlineKey{}).(time.Time)
	return deadline, ok
}

// Detached returns the context for a task that the task of ctx spawns. It never ends, but has the same [CheckDeadline].
func Detached(ctx context.Context) context.Context {
	return context.WithValue(context.Background(), checkDeadlineKey{}, ctx.Value(checkDeadlineKey{}))
}
