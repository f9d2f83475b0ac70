package host

import (
	"context"
	"slices"
	"sync"
	"time"

	lua "github.com/yuin/gopher-lua"
)

// This file applies limits { processes } to the programs of a policy. A program beyond the limit normally fails.
// keepalived has no such limit, so the built-in library lets its scripts wait in a queue instead.

// reserveDivisor keeps a quarter of the slots from the waiting scripts. They would otherwise take each slot that becomes
// free, and the policy's own checks and repairs, which do not wait, would fail until the queue is empty.
const reserveDivisor = 4

// A ProcessQueue hands out the slots for programs, in the order of the requests, so that the script for an outdated state
// cannot start last. It must be the only user of its slots, and is safe for concurrent use.
type ProcessQueue struct {
	slots *Slots

	mu sync.Mutex

	// waiting has the oldest request first.
	waiting []request
}

// A request is closed when it has been given a slot.
type request chan struct{}

// NewProcessQueue returns a queue for some slots.
func NewProcessQueue(slots *Slots) *ProcessQueue { return &ProcessQueue{slots: slots} }

// Take takes a slot. It returns the error of [Slots.Take] if none is free within maxWait, or that of ctx.
func (q *ProcessQueue) Take(ctx context.Context, maxWait time.Duration) error {
	if maxWait == 0 || q.slots.Most == 0 {
		return q.takeNow()
	}
	granted := q.enqueue()
	select {
	case <-granted:
	case <-time.After(maxWait):
	case <-ctx.Done():
	}
	wasWaiting := q.withdraw(granted)
	switch {
	case !wasWaiting:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	}
	// Programs that never exit may hold all slots but the reserve. Using that is better than losing the script.
	return q.takeNow()
}

// takeNow takes any free slot, even one of the reserve.
func (q *ProcessQueue) takeNow() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.slots.Take(1)
}

// enqueue returns a new request. It is granted immediately if no other is waiting and a slot is free.
func (q *ProcessQueue) enqueue() request {
	q.mu.Lock()
	defer q.mu.Unlock()
	r := make(request)
	hasSlot := len(q.waiting) == 0 && q.slots.Take(1) == nil
	if hasSlot {
		close(r)
	} else {
		q.waiting = append(q.waiting, r)
	}
	return r
}

// withdraw removes a request. It returns false if the request has been given a slot.
func (q *ProcessQueue) withdraw(r request) (wasWaiting bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	i := slices.Index(q.waiting, r)
	if i < 0 {
		return false
	}
	q.waiting = slices.Delete(q.waiting, i, i+1)
	return true
}

// Free passes a slot on to the oldest request, or frees it if there is none or the reserve needs it.
func (q *ProcessQueue) Free() {
	q.mu.Lock()
	defer q.mu.Unlock()
	unreserved := q.slots.Most - q.slots.Most/reserveDivisor
	if len(q.waiting) == 0 || q.slots.Taken() > unreserved {
		q.slots.Free(1)
		return
	}
	close(q.waiting[0])
	q.waiting = q.waiting[1:]
}

// maxQueueTime keeps programs that never exit from blocking the handlers of a policy for ever.
const maxQueueTime = 5 * time.Minute

// queuedType names the metatable of the commands that may wait.
const queuedType = "luavs.queued_command"

// QueuedProcesses implements queued(COMMAND) for the built-in library. It returns a copy of a table for exec.run or
// exec.start, whose program waits for a slot.
func QueuedProcesses(L *lua.LState) int {
	command := L.NewTable()
	L.CheckTable(1).ForEach(command.RawSet)
	command.Metatable = L.NewTypeMetatable(queuedType)
	L.Push(command)
	return 1
}

// MaxProcessWait returns how long a command may wait for a slot, which is zero unless it is a result of [QueuedProcesses].
func MaxProcessWait(L *lua.LState, command *lua.LTable) time.Duration {
	if command.Metatable == L.NewTypeMetatable(queuedType) {
		return maxQueueTime
	}
	return 0
}
