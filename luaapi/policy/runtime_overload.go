package policy

import (
	"sync/atomic"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/clock/pausable"
)

const (
	// maxBacklog is how long one run of a check, or all tasks, may have long waits before that is more than a burst.
	// The runs of a cron schedule are such a burst.
	maxBacklog = 5 * time.Second

	// overloadRecovery is how long the problem outlasts the last sign of overload, so that it does not flap.
	overloadRecovery = 30 * time.Second
)

// overload notices that a policy has more Lua to run than one core can. It is safe for concurrent use.
type overload struct {
	lastSeen atomic.Pointer[time.Time]
}

// noteCheck takes note of how long a run of a check has waited for other tasks. Ordinary waits count only if they
// may have spoiled the run, because the engine then discards its result and reports nothing itself.
func (o *overload) noteCheck(clock *pausable.Clock, result check.Result) {
	isSpoiled := model.IsSpoiled(result.Cause, clock.Waited())
	if isSpoiled || clock.Delayed() >= maxBacklog {
		o.lastSeen.Store(new(time.Now()))
	}
}

// noteBacklog takes note of the backlog of the VM, which shows an overload even if no check finishes.
func (o *overload) noteBacklog(backlog time.Duration) {
	if backlog >= maxBacklog {
		o.lastSeen.Store(new(time.Now()))
	}
}

func (o *overload) problems() []problem.Problem {
	lastSeen := o.lastSeen.Load()
	if lastSeen == nil || time.Since(*lastSeen) >= overloadRecovery {
		return nil
	}
	const evidence = "its Lua needs more than one CPU core, so Lua checks run late and failed servers are noticed late"
	return []problem.Problem{problem.New(problem.PolicyOverloaded, evidence)}
}
