package vm

import (
	"context"
	"sync"
	"time"

	"luavs/internal/clock/pausable"
)

// turns lets a limited number of tasks work at once, in the order of their arrival. It is safe for concurrent use.
type turns struct {
	taken chan struct{}

	// mu guards waiting, which counts the tasks in the queue, and since, which is when the queue was last empty or
	// last gave a task its turn after an ordinary wait.
	mu      sync.Mutex
	waiting int
	since   time.Time
}

func newTurns(atOnce int) *turns { return &turns{taken: make(chan struct{}, atOnce)} }

// take waits for a turn, even if ctx ends. The clock of ctx is paused meanwhile.
func (t *turns) take(ctx context.Context) {
	select {
	case t.taken <- struct{}{}:
		return
	default:
	}
	clock := pausable.Of(ctx)
	clock.Pause()
	joinedAt := t.joinQueue()
	t.taken <- struct{}{}
	t.leaveQueue(joinedAt)
	clock.Resume()
}

func (t *turns) release() { <-t.taken }

func (t *turns) joinQueue() time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.waiting == 0 {
		t.since = time.Now()
	}
	t.waiting++
	return time.Now()
}

func (t *turns) leaveQueue(joinedAt time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.waiting--
	if time.Since(joinedAt) <= pausable.OrdinaryWait {
		t.since = time.Now()
	}
}

func (t *turns) backlog() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.waiting == 0 {
		return 0
	}
	return time.Since(t.since)
}

// Backlog returns for how long tasks have queued without any getting its turn within [pausable.OrdinaryWait].
// It does not wait itself.
func (v *VM) Backlog() time.Duration { return max(v.lock.backlog(), v.cores.backlog()) }
