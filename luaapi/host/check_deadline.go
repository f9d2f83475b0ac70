package host

import (
	"context"
	"time"

	"luavs/luaapi/internal/calltime"
)

// WithCheckDeadline marks the deadline of ctx as that of a health check. A call may take all of that time.
func WithCheckDeadline(ctx context.Context) context.Context { return calltime.WithCheckDeadline(ctx) }

// CheckDeadline returns when the check that a task works for runs out of time. It returns false outside a check.
func CheckDeadline(ctx context.Context) (time.Time, bool) { return calltime.CheckDeadline(ctx) }

// Detached returns the context for a task that the task of ctx spawns. It never ends, but has the same [CheckDeadline].
func Detached(ctx context.Context) context.Context { return calltime.Detached(ctx) }
