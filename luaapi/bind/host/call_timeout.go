package host

import (
	"context"
	"time"

	"luavs/internal/clock/pausable"
)

// This file gives the network calls of Lua code their default timeouts. Inside a health check, these follow from the
// deadline of the check, which the context of the task carries.

const (
	// usualTimeout is the default time limit of a call outside a check.
	usualTimeout = 5 * time.Second

	// checkMargin lets a check expire before its call does, so that the reason names the check's timeout.
	checkMargin = 2 * time.Second

	// callPercent is how much of a check's remaining time a call may take if the function should continue after it.
	callPercent = 90
)

// checkTime describes how the calls of a task divide the time of a health check.
type checkTime struct {
	// check is the context of the check, whose deadline moves while the check waits for its policy.
	check context.Context

	// leavesTime is true if a call that hangs must fail before the check does.
	leavesTime bool

	// isDetached is true if the task may outlive the check.
	isDetached bool

	// isBuiltIn is true if the function of the check is part of LuaVS.
	isBuiltIn bool
}

type checkTimeKey struct{}

// WithCheckDeadline marks the deadline of ctx as that of a health check. A call may take all of that time.
func WithCheckDeadline(ctx context.Context) context.Context {
	return withCheckTime(checkTime{check: ctx})
}

// WithBuiltInDeadline is [WithCheckDeadline] for a function that is part of LuaVS.
func WithBuiltInDeadline(ctx context.Context) context.Context {
	return withCheckTime(checkTime{check: ctx, isBuiltIn: true})
}

// withCheckTime returns the context of a check with its description, or unchanged if it has no deadline.
func withCheckTime(c checkTime) context.Context {
	_, hasDeadline := c.check.Deadline()
	if !hasDeadline {
		return c.check
	}
	return context.WithValue(c.check, checkTimeKey{}, c)
}

// IsOfBuiltInCheck reports whether a task works for a check whose function is part of LuaVS. Its HTTP requests behave
// like those of check.http: each has a new connection, and a failure ends the check with its cause. The digest check of
// keepalived cannot ask for that in Lua, because directors of different releases vote together only on the same code.
func IsOfBuiltInCheck(ctx context.Context) bool {
	c, _ := ctx.Value(checkTimeKey{}).(checkTime)
	return c.isBuiltIn
}

// IsCheckFunction reports whether a task is that of a check itself, whose failure is the check's reason. That of a task
// which it has spawned may become a problem instead.
func IsCheckFunction(ctx context.Context) bool {
	c, isOfCheck := ctx.Value(checkTimeKey{}).(checkTime)
	return isOfCheck && !c.isDetached
}

// WithScriptDeadline is [WithCheckDeadline] for a function that a user has written, which may want to continue after
// a call that hangs. It can expect to do so only if the check has more time than a call has elsewhere.
func WithScriptDeadline(ctx context.Context) context.Context {
	deadline, _ := ctx.Deadline()
	return withCheckTime(checkTime{check: ctx, leavesTime: time.Until(deadline) > usualTimeout})
}

// CheckDeadline returns when the check that a task works for runs out of time. It returns false outside a check.
func CheckDeadline(ctx context.Context) (time.Time, bool) {
	c, ok := ctx.Value(checkTimeKey{}).(checkTime)
	if !ok {
		return time.Time{}, false
	}
	return c.check.Deadline()
}

// WithoutCheckDeadline returns the context for a task that the task of ctx spawns. It never ends, but has the same
// [CheckDeadline]. It also has the same clock, because the task of ctx may be waiting for the new one.
func WithoutCheckDeadline(ctx context.Context) context.Context {
	detached := pausable.With(context.Background(), pausable.Of(ctx))
	c, ok := ctx.Value(checkTimeKey{}).(checkTime)
	if !ok {
		return detached
	}
	c.isDetached = true
	return context.WithValue(detached, checkTimeKey{}, c)
}

// CallTimeout returns the time limit of a call that has none of its own.
func CallTimeout(ctx context.Context) time.Duration {
	c, inCheck := ctx.Value(checkTimeKey{}).(checkTime)
	if !inCheck {
		return usualTimeout
	}
	deadline, _ := c.check.Deadline()
	left := time.Until(deadline)
	switch {
	case !c.leavesTime:
		return max(usualTimeout, left.Truncate(time.Second)+checkMargin)
	case c.isDetached:
		return max(usualTimeout, mostOf(left))
	}
	return mostOf(left)
}

// mostOf returns callPercent of a time. The result is rounded because it appears in the reasons of check results, which
// should not change with each run.
func mostOf(left time.Duration) time.Duration {
	most := left / 100 * callPercent
	if most > time.Second {
		return most.Round(100 * time.Millisecond)
	}
	return max(time.Millisecond, most.Truncate(time.Millisecond))
}
