// Package pausable keeps the time in which code waits for its own policy out of that code's timeouts.
//
// The Lua of a policy runs one task at a time. A task that waits for its turn pauses the [Clock] of its context, which
// postpones each timeout from [WithTimeout]. However busy the policy is, a server thus gets its whole timeout: it
// passes if it responds in that time, and fails if it hangs.
package pausable

import (
	"context"
	"sync"
	"time"
)

// OrdinaryWait is how long one task may run by default. A wait of up to this length is no sign of overload.
const OrdinaryWait = 100 * time.Millisecond

// maxFailures is the number of failed calls after which the waits of a run count again. Runs that repeat a failing call
// spend nearly all their time waiting for each other, and would otherwise hardly approach their timeouts.
const maxFailures = 10

// A Clock adds up the waits of one run. It is safe for concurrent use, and a nil Clock never pauses.
type Clock struct {
	mu sync.Mutex

	// pauses counts the tasks of the run that are waiting. It has been above zero since pausedAt.
	pauses   int
	pausedAt time.Time

	// waited is the sum of the pauses that have ended, and delayed that of those longer than [OrdinaryWait].
	waited, delayed time.Duration

	// failures counts the calls of [Clock.NoteFailure].
	failures int
}

type clockKey struct{}

// Of returns the clock of a context, or nil.
func Of(ctx context.Context) *Clock {
	c, _ := ctx.Value(clockKey{}).(*Clock)
	return c
}

// With returns a context that has the clock, unless that is nil.
func With(ctx context.Context, c *Clock) context.Context {
	if c == nil {
		return ctx
	}
	return context.WithValue(ctx, clockKey{}, c)
}

// Start returns a context with a new clock.
func Start(ctx context.Context) context.Context { return With(ctx, new(Clock)) }

// A Script is a check or a source that takes turns with the other code of its policy.
type Script interface{ TakesTurns() }

// For returns a new clock if code is a [Script], and otherwise nil.
func For(code any) *Clock {
	if _, isScript := code.(Script); isScript {
		return new(Clock)
	}
	return nil
}

// Pause stops the clock until [Clock.Resume]. Where pauses overlap, the time counts once.
func (c *Clock) Pause() {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pauses == 0 {
		c.pausedAt = time.Now()
	}
	c.pauses++
}

// Resume ends one [Clock.Pause].
func (c *Clock) Resume() {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	pause := c.currentPause()
	c.pauses--
	if c.pauses > 0 {
		return
	}
	c.waited += pause
	if pause > OrdinaryWait {
		c.delayed += pause
	}
}

// NoteFailure counts a failed call of the run. From the tenth on, pauses have no effect.
func (c *Clock) NoteFailure() {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	pause := c.currentPause()
	c.failures++
	if c.failures == maxFailures {
		// Another task of the run may be waiting, and a deadline must not move back.
		c.waited += pause
	}
}

// currentPause returns for how long the clock has stood still, or zero if it runs. The caller must hold the lock.
func (c *Clock) currentPause() time.Duration {
	if c.pauses == 0 || c.failures >= maxFailures {
		return 0
	}
	return time.Since(c.pausedAt)
}

// Delayed returns the sum of the pauses that have ended after more than [OrdinaryWait].
func (c *Clock) Delayed() time.Duration {
	if c == nil {
		return 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.delayed
}

// Waited returns for how long the clock has been paused so far.
func (c *Clock) Waited() time.Duration {
	if c == nil {
		return 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.waited + c.currentPause()
}
