package joblib

import (
	"context"
	"errors"
	"sync"

	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// A siblingLog logs the results of tasks or timers. Those of one line of code share a name, and so one error in the
// status. Only a later round without a failure clears that error, so that one sibling cannot speak for another.
type siblingLog struct {
	env *callback.Env

	mu       sync.Mutex
	open     map[string]*round   // by name; none of their members has ended yet
	failures map[string]*failure // the last one of each name, until it is cleared
}

// A round has the siblings that started before any of them ended.
type round struct {
	name       string
	running    int
	hasSuccess bool
	follows    *failure // the one that was known when the round began, or nil
}

// A failure is an error that has been logged.
type failure struct {
	// jobRun is nil outside a job. Its other tasks are siblings even if the job starts them one after the other.
	jobRun *work.Run
}

func newSiblingLog(env *callback.Env) *siblingLog {
	return &siblingLog{env: env, open: map[string]*round{}, failures: map[string]*failure{}}
}

// join adds a member to the current round of a name. The caller must pass that round to leave.
func (l *siblingLog) join(name string) *round {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open[name] == nil {
		l.open[name] = &round{name: name, follows: l.failures[name]}
	}
	l.open[name].running++
	return l.open[name]
}

// watch returns the context for a job, or for a member of the rounds of a name. It says what a dropped failure leads to.
func (l *siblingLog) watch(ctx context.Context, name string, results misuse.Results) context.Context {
	if work.JobRunOf(ctx) != nil {
		return misuse.FailAtDropped(ctx, results)
	}
	if work.IsSetUp(ctx) {
		return ctx
	}
	return misuse.ReportDropped(ctx, results, func(err error) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.env.LogInRun(ctx, func() string { return name }, err)
		l.failures[name] = &failure{}
	})
}

// leave records how a member has ended. The error of an awaited one is not logged, because the policy receives it.
func (l *siblingLog) leave(ctx context.Context, r *round, err error, isAwaited bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open[r.name] == r {
		delete(l.open, r.name)
	}
	r.running--
	hasSucceeded := err == nil && misuse.LastDropped(ctx) == nil
	r.hasSuccess = r.hasSuccess || hasSucceeded

	name, jobRun := func() string { return r.name }, work.JobRunOf(ctx)
	if err == nil && jobRun != nil {
		// A pcall may have caught a dropped failure, which no wait would then return.
		err, isAwaited = misuse.LastDropped(ctx), false
	}
	if err != nil && !isAwaited {
		l.env.LogRunResult(ctx, name, err)
		if !errors.Is(err, vm.ErrCanceled) {
			l.failures[r.name] = &failure{jobRun}
		}
	}

	last := l.failures[r.name]
	hasPassed := r.running == 0 && r.hasSuccess && last == r.follows
	isSameRun := last != nil && jobRun != nil && last.jobRun == jobRun
	if hasPassed && !isSameRun {
		delete(l.failures, r.name)
		l.env.LogRunResult(ctx, name, nil)
	}
}
