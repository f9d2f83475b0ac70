package stdlib

import (
	"context"
	"fmt"
	"sync"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// Limits of http.slot.
const (
	maxSlots     = 65535 // of one name
	maxSlotNames = 1024  // in use at a time
)

// A slotKey says which calls of http.slot share their slots.
type slotKey struct {
	name  string
	count int
}

// A slotQueue hands out the slots of one key, in the order of the requests.
type slotQueue struct {
	taken chan struct{}
	users int // that have a slot or wait for one; guarded by the lock of the slotQueues
}

// slotQueues has the queues that are in use. It is safe for concurrent use.
type slotQueues struct {
	mu  sync.Mutex
	all map[slotKey]*slotQueue
}

// sharedSlots belongs to the process, because a server counts the connections of all policies and of their
// earlier versions together.
var sharedSlots slotQueues

// newHTTPSlot returns the function http.slot(name, count [, options]).
func newHTTPSlot(h *host.Host) lua.LGFunction {
	queues := &sharedSlots
	if h.Mocks != nil {
		queues = new(slotQueues) // a test shares nothing with another
	}
	return func(L *lua.LState) int {
		const what = "http.slot"
		h.RequireActive(L, what)
		name := object.ArgText(L, 1, what)
		count, ok := args.Whole(L.Get(2), 1, maxSlots)
		if !ok {
			L.RaiseError("%s: argument 2: want a number of slots from 1 to %d, got %s", what, maxSlots, args.Show(L.Get(2)))
		}
		f := args.Optional(L, 3, what)
		timeout, hold := readTimeout(f), f.Duration("hold", 0, 0)
		f.Raise()

		var free func()
		var err error
		vm.Wait(L, func(task context.Context) {
			free, err = queues.take(task, slotKey{name, count}, timeout)
			if err == nil {
				free = freeAfterTask(task, hold, free)
			}
		})
		if err != nil {
			return host.ReturnError(L, err)
		}
		L.Push(L.NewFunction(func(*lua.LState) int { free(); return 0 }))
		return 1
	}
}

// freeAfterTask frees a slot when the task ends, but not before hold has passed. The result frees it immediately.
func freeAfterTask(task context.Context, hold time.Duration, free func()) (freeNow func()) {
	free = sync.OnceFunc(free)
	until := time.Now().Add(hold)
	stop := context.AfterFunc(task, func() { time.AfterFunc(time.Until(until), free) })
	return func() {
		stop()
		free()
	}
}

// take waits for a slot. The caller must call free once.
func (s *slotQueues) take(ctx context.Context, key slotKey, timeout time.Duration) (free func(), err error) {
	q, err := s.join(key)
	if err != nil {
		return nil, err
	}
	free = func() {
		<-q.taken
		s.leave(key, q)
	}
	select {
	case q.taken <- struct{}{}: // even if a busy machine lets the timeout pass
		return free, nil
	default:
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	select {
	case q.taken <- struct{}{}:
		return free, nil
	case <-ctx.Done():
		s.leave(key, q)
		return nil, &host.Failure{Cause: check.Local, Reason: fmt.Sprintf("all %d slots for %s were in use for %v", key.count, key.name, timeout)}
	}
}

func (s *slotQueues) join(key slotKey) (*slotQueue, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all == nil {
		s.all = map[slotKey]*slotQueue{}
	}
	if s.all[key] == nil {
		if len(s.all) >= maxSlotNames {
			return nil, &host.Failure{Cause: check.Local, Reason: fmt.Sprintf("slots of %d names are in use, which is the limit", maxSlotNames)}
		}
		s.all[key] = &slotQueue{taken: make(chan struct{}, key.count)}
	}
	s.all[key].users++
	return s.all[key], nil
}

func (s *slotQueues) leave(key slotKey, q *slotQueue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.users--
	if q.users == 0 {
		delete(s.all, key)
	}
}
