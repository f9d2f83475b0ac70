package host

import (
	"fmt"
	"sync/atomic"

	"luavs/checks/check"
)

// limits bound the resources of a policy; its VM has the limits of its code. They are
// set while the policy loads.
type limits struct {
	Servers   Slots // real servers, and checks of them
	Timers    Slots // every, cron, after
	Sockets   Slots // connections, UDP sockets, requests
	Processes Slots // programs of the module exec
}

// DefaultLimits returns the limits of a policy that does not call limits {}.
func DefaultLimits() *limits {
	return &limits{
		Servers:   Slots{Field: "servers", Of: "real servers and checks of them", Most: 100_000},
		Timers:    Slots{Field: "timers", Of: "timers", Most: 10_000},
		Sockets:   Slots{Field: "sockets", Of: "connections and requests", Most: 4096},
		Processes: Slots{Field: "processes", Of: "programs", Most: 256},
	}
}

// Slots count the resources of one kind, up to a limit. They are safe for concurrent use.
type Slots struct {
	Field string // of limits {}
	Of    string // what they count, for messages
	Most  int
	taken atomic.Int64
}

// Take takes n slots, or returns a local [Failure] if there are not enough.
func (s *Slots) Take(n int) error {
	if s.taken.Add(int64(n)) <= int64(s.Most) {
		return nil
	}
	s.Free(n)
	reason := fmt.Sprintf("this policy has %d %s, which is the limit; to raise it, set limits { %s = ... }", s.Most, s.Of, s.Field)
	return &Failure{Cause: check.Local, Reason: reason}
}

// Taken returns how many slots are in use.
func (s *Slots) Taken() int { return int(s.taken.Load()) }

// Free returns n slots.
func (s *Slots) Free(n int) { s.taken.Add(-int64(n)) }

// Use runs f with a slot.
func (s *Slots) Use(f func() error) error {
	if err := s.Take(1); err != nil {
		return err
	}
	defer s.Free(1)
	return f()
}
