package vm

import (
	"context"
	"sync"
	"time"

	"luavs/engine/owntime"
)

// turns lets a limited number of tasks work at once, in the order of their arrival. It is safe for concurrent use.
type turns struct {
	taken chan struct{}

	// mu guards waiting, which counts the tasks in the queue, and since, which is when the queue was last empty.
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
	clock := owntime.Of(ctx)
	clock.Pause()
	t.addWaiting(1)
	t.taken <- struct{}{}
	t.addWaiting(-1)
	clock.Resume()
}

func (t *turns) release() { <-t.taken }

func (t *turns) addWaiting(delta int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.waiting == 0 {
		t.since = time.Now()
	}
	t.waiting += delta
}

func (t *turns) backlog() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.waiting == 0 {
		return 0
	}
	return time.Since(t.since)
}

// Backlog returns for how long there have been tasks waiting for their turn, without a break. It does not wait itself.
func (v *VM) Backlog() time.Duration { return max(v.lock.backlog(), v.cores.backlog()) }
