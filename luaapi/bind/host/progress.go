package host

import (
	"context"
	"fmt"
	"sync/atomic"

	"luavs/checks/check"
)

// A progress describes what a task is doing, for the reason of a check that runs into its
// timeout. It belongs to the goroutine that runs the task.
type progress struct {
	how func() string

	// contact is a [check.Contact]. It is atomic, because the HTTP client connects in a goroutine of its own.
	contact atomic.Uint32

	// kill is the latest failure of a killed program, or nil.
	kill *Failure
}

type progressKey struct{}

// WithProgress returns a context in which [SetProgress] works.
func WithProgress(ctx context.Context) (context.Context, *progress) {
	p := &progress{}
	return context.WithValue(ctx, progressKey{}, p), p
}

// SetProgress sets what the task of a context is doing. How returns the description; it
// is called only after a timeout.
func SetProgress(ctx context.Context, how func() string) {
	if p, ok := ctx.Value(progressKey{}).(*progress); ok {
		p.how = how
	}
}

// SetContact records how far the latest connection of a context's task has got. Any goroutine may call it.
func SetContact(ctx context.Context, contact check.Contact) {
	if p, ok := ctx.Value(progressKey{}).(*progress); ok {
		p.contact.Store(uint32(contact))
	}
}

// WithContact returns the result of the task's check with what [SetContact] has recorded, if the check has failed.
// A server that has become unreachable has no contact, even if it had accepted a connection before.
func (p *progress) WithContact(result check.Result) check.Result {
	if result.Outcome == check.Fail && result.Cause != check.Unreachable {
		result.Contact = check.Contact(p.contact.Load())
	}
	return result
}

// rememberKill keeps the failure of a killed program, because Lua code receives only its reason and its cause.
func rememberKill(ctx context.Context, f *Failure) {
	if p, ok := ctx.Value(progressKey{}).(*progress); ok && f.Killed {
		p.kill = f
	}
}

// passesOnKill reports whether a failure from Lua code is the one that [rememberKill] has kept, passed on unchanged.
func passesOnKill(ctx context.Context, f *Failure) bool {
	p, ok := ctx.Value(progressKey{}).(*progress)
	if !ok || p.kill == nil {
		return false
	}
	return f.Reason == p.kill.Reason && f.Cause == p.kill.Cause
}

// TimeoutReason returns the reason for a check that ran into its timeout.
func (p *progress) TimeoutReason(ctx context.Context) string {
	if p.how == nil {
		return "the check's function did not finish in time"
	}
	return fmt.Sprintf("%v (%s)", context.Cause(ctx), p.how())
}
