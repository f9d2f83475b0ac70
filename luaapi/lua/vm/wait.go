package vm

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"
)

// Wait runs w without holding the VM lock, so that other tasks can run meanwhile. Bindings
// use it for everything that waits. w must not use L or any Lua value, and must return soon
// after ctx, the task's context, has ended.
//
// If the task was cancelled meanwhile, Wait ends it, and the script cannot continue after
// a pcall. A panic in w becomes a Lua error.
func Wait(L *lua.LState, w func(ctx context.Context)) {
	th := threadOf(L)
	if th == nil {
		L.RaiseError("nothing can wait here")
	}
	t := th.task
	t.raiseIfEnded(L)
	watcher, isWatched := t.ctx.Value(waitWatcherKey{}).(WaitWatcher)
	if isWatched {
		watcher.Waits(t.position(L))
	}
	err := t.runUnlocked(w)
	if isWatched && t.ctx.Err() == nil {
		watcher.Continues()
	}
	L.G.CurrentThread = L
	t.raiseIfEnded(L)
	if err != nil {
		L.RaiseError("%s", err)
	}
}

// Compute is [Wait] for work that needs the CPU but not the VM lock. Only one task for each core computes at a time.
// More would queue in Go's scheduler, where the wait would count against their servers, and delay all other checks.
func Compute(L *lua.LState, work func()) {
	cores := Of(L).cores
	Wait(L, func(ctx context.Context) {
		cores.take(ctx)
		defer cores.release()
		if ctx.Err() == nil {
			work()
		}
	})
}

// raiseIfEnded raises an error if the task must end.
func (t *task) raiseIfEnded(L *lua.LState) {
	if t.budget.endReason == nil {
		t.budget.endReason = t.canceled()
	}
	t.enforceMemoryLimit(L)
	if t.budget.endReason != nil {
		t.budget.untilCheck = 0
		L.RaiseError("%s", t.budget.endReason)
	}
}

// runUnlocked runs w without holding the VM lock.
func (t *task) runUnlocked(w func(ctx context.Context)) (err error) {
	t.budget.pause()
	t.vm.lock.release()
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("internal error: %v\n%s", r, debug.Stack())
		}
		t.vm.lock.take(t.ctx)
		t.budget.restart()
	}()
	w(t.ctx)
	awaitExpiry(t.ctx)
	return nil
}

// awaitExpiry waits for the end of a context whose deadline has passed. Package net has its own timer for that deadline,
// which may fire first. The task must not continue in between, as if only its call had timed out.
func awaitExpiry(ctx context.Context) {
	deadline, hasDeadline := ctx.Deadline()
	if hasDeadline && time.Until(deadline) <= 0 {
		<-ctx.Done()
	}
}

// Context returns the context of the task that runs L. It ends when the task
// is cancelled or the VM is closed.
func Context(L *lua.LState) context.Context {
	if th := threadOf(L); th != nil {
		return th.task.ctx
	}
	return context.Background()
}

// A WaitWatcher is told where a task waits. Its methods are called with the VM lock, and must not block.
type WaitWatcher interface {
	Waits(file string, line int)
	Continues() // not called if the task was cancelled meanwhile
}

type waitWatcherKey struct{}

// WithWaitWatcher returns a context whose tasks report their waits.
func WithWaitWatcher(ctx context.Context, w WaitWatcher) context.Context {
	return context.WithValue(ctx, waitWatcherKey{}, w)
}

// position returns the innermost line of the policy's own text that a task runs, or else that of a library.
func (t *task) position(L *lua.LState) (file string, line int) {
	threads := []*lua.LState{L} // it may be a coroutine
	for _, th := range slices.Backward(t.threads) {
		threads = append(threads, th.l)
	}
	for _, l := range threads {
		for f := threadInternalsOf(l).currentFrame; f != nil; f = f.Parent {
			if !f.runsLua() {
				continue
			}
			source, at := f.Fn.Proto.SourceName, f.Fn.Proto.DbgSourcePositions[f.Pc-1]
			if !strings.HasPrefix(source, "[") {
				return source, at
			}
			if line == 0 {
				file, line = source, at
			}
		}
	}
	return file, line
}
