package vm

import (
	"context"
	"fmt"
	"runtime/debug"
	"time"

	lua "github.com/yuin/gopher-lua"
)

// A task is one run of Lua code, started by Do, Go or RunMain. It can have several Lua
// threads (coroutines, protected calls), but runs only one at a time.
type task struct {
	vm      *VM
	ctx     context.Context
	budget  budget
	depth   int       // nested protected calls and coroutines
	threads []*thread // in use, innermost last, without coroutines
	origin  errorOrigin
	caught  caughtErrors

	hasRunLua bool
}

// Do runs f in the caller's goroutine, with a Lua thread, while it holds the VM lock. L
// and the Lua values that f gets must not be used after f has returned. Calling Do from
// inside f for the same VM never returns.
//
// Do returns an [*Error] for a Lua error, including one that f returns unchanged, and for
// a Go panic. It returns ErrCanceled if the task was cancelled, and an *Error that wraps
// ErrBudget and names the line if it exceeded its budget.
func (v *VM) Do(ctx context.Context, f func(L *lua.LState) error) error {
	return v.run(ctx, 0, f)
}

// RunMain runs proto as the policy's main chunk. Errors are those of [VM.Do].
func (v *VM) RunMain(ctx context.Context, proto *lua.FunctionProto) error {
	return v.run(ctx, v.opts.LoadBudget, func(L *lua.LState) error {
		err := L.CallByParam(lua.P{Fn: L.NewFunctionFromProto(proto), Protect: true})
		if cap(threadStack(L)) > stateOptions.RegistrySize {
			threadOf(L).uses = maxUses // other tasks do not need so much stack: do not reuse it
		}
		if err == nil {
			// A policy that never runs again has a reading too.
			Uncounted(L, func() { v.takeReading() })
		}
		v.loaded = v.loaded || err == nil
		return err
	})
}

// Go runs f like Do, but in a new goroutine, which then calls done with the result,
// without holding the VM lock. Close also waits for done. If Go returns an error, it
// started nothing.
func (v *VM) Go(ctx context.Context, f func(L *lua.LState) error, done func(error)) error {
	t, err := v.newTask(ctx, 0)
	if err != nil {
		return err
	}
	go func() {
		defer v.endTask(t)
		done(t.run(f))
	}()
	return nil
}

func (v *VM) run(ctx context.Context, budget time.Duration, f func(L *lua.LState) error) error {
	t, err := v.newTask(ctx, budget)
	if err != nil {
		return err
	}
	defer v.endTask(t)
	return t.run(f)
}

// newTask registers a new task. Its budget is d, or the VM's if d is 0. The caller must
// call endTask.
func (v *VM) newTask(ctx context.Context, d time.Duration) (*task, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.closed {
		return nil, ErrClosed
	}
	if len(v.tasks) >= v.limits.Tasks {
		return nil, fmt.Errorf("%w: %d are alive, which is the limit", ErrTooManyTasks, len(v.tasks))
	}
	t := &task{vm: v, budget: budget{limit: d, slowdown: 1, total: &v.cpu}}
	if d == 0 {
		// The budget for loading needs no such allowance. With it, an endless loop would outlast the timeout of a load.
		t.budget.limit, t.budget.slowdown = v.limits.Budget, raceSlowdown
	}
	var cancel context.CancelCauseFunc
	t.ctx, cancel = context.WithCancelCause(ctx)
	v.tasks[t] = cancel
	return t, nil
}

// endTask removes a task that newTask returned.
func (v *VM) endTask(t *task) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.tasks[t](nil)
	delete(v.tasks, t)
	v.closeIfEmpty()
}

// run takes the VM lock and runs f on an idle thread.
func (t *task) run(f func(L *lua.LState) error) (err error) {
	t.vm.lock.take(t.ctx)
	defer t.vm.lock.release()
	if err := t.canceled(); err != nil {
		return err
	}
	if t.vm.memory.full != nil {
		return t.vm.memory.full
	}
	t.budget.restart()
	defer t.budget.pause()
	th := t.vm.takeThread(t)
	defer func() {
		if r := recover(); r != nil {
			err = t.result(th.l, lua.LNil, errorOf(th.l, lua.LNil, r, debug.Stack()))
		}
	}()
	t.threads = append(t.threads, th)
	th.makeCurrent()
	err = t.result(th.l, lua.LNil, f(th.l))
	t.vm.returnThread(th) // not deferred, so that a thread that panicked is not used again
	return err
}

// result returns the error of a call of fn that returned err. If the task had to end, it is
// the reason for that, even if the script caught the error.
func (t *task) result(L *lua.LState, fn lua.LValue, err error) error {
	if t.budget.endReason != nil {
		return t.budget.endReason
	}
	if e, ok := err.(*lua.ApiError); ok {
		return errorOf(L, fn, e, nil)
	}
	return err
}

// canceled returns why the task must end, or nil.
func (t *task) canceled() error {
	if t.ctx.Err() == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrCanceled, context.Cause(t.ctx))
}
