// Package processes applies limits { processes } to the programs of a policy. A program beyond the limit normally
// fails. keepalived has no such limit, so the built-in library lets its scripts wait in a queue instead.
package processes

import (
	"context"
	"slices"
	"sync"
	"time"

	"luavs/luaapi/host"
)

// A Queue hands out the slots for programs, in the order of the requests, so that the script for an outdated state
// cannot start last. It must be the only user of its slots, and is safe for concurrent use.
type Queue struct {
	slots *host.Slots

	mu sync.Mutex

	// waiting has the oldest request first. It is empty unless all slots are taken.
	waiting []request
}

// A request is closed when it has been given a slot.
type request chan struct{}

// NewQueue returns a queue for some slots.
func NewQueue(slots *host.Slots) *Queue { return &Queue{slots: slots} }

// Take takes a slot. It returns the error of [host.Slots.Take] if none is free within maxWait, or before ctx ends.
func (q *Queue) Take(ctx context.Context, maxWait time.Duration) error {
	q.mu.Lock()
	err := q.slots.Take(1)
	canWait := maxWait > 0 && q.slots.Most > 0
	if err == nil || !canWait {
		q.mu.Unlock()
		return err
	}
	granted := make(request)
	q.waiting = append(q.waiting, granted)
	q.mu.Unlock()

	select {
	case <-granted:
		return nil
	case <-time.After(maxWait):
	case <-ctx.Done():
	}
	wasWaiting := q.withdraw(granted)
	if wasWaiting {
		return err
	}
	return nil
}

// withdraw removes a request. It returns false if the request has been given a slot in the meantime.
func (q *Queue) withdraw(r request) (wasWaiting bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	i := slices.Index(q.waiting, r)
	if i < 0 {
		return false
	}
	q.waiting = slices.Delete(q.waiting, i, i+1)
	return true
}

// Free passes a slot on to the oldest request, or frees it if there is none.
func (q *Queue) Free() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 {
		q.slots.Free(1)
		return
	}
	close(q.waiting[0])
	q.waiting = q.waiting[1:]
}
