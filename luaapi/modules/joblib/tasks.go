package joblib

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/internal/clock/pausable"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// Tasks are the tasks that one policy has started with spawn.
type Tasks struct {
	env     *callback.Env
	class   *object.Class[*Task]
	running sync.WaitGroup
	log     *siblingLog
}

// NewTasks returns an empty set of tasks.
func NewTasks(env *callback.Env) *Tasks {
	return &Tasks{env: env, class: TaskClass(), log: newSiblingLog(env)}
}

// Await waits until all tasks have ended, and interrupts them when ctx ends. It closes the VM.
func (ts *Tasks) Await(ctx context.Context) error {
	stop := context.AfterFunc(ctx, func() { ts.env.VM.Close(ctx) })
	ts.running.Wait()
	if stop() {
		return ts.env.VM.Close(ctx)
	}
	return context.Cause(ctx)
}

// A Task is the object that spawn returns: a function that runs concurrently with its caller.
type Task struct {
	name    string
	item    *work.Item
	ctx     context.Context
	cancel  context.CancelFunc
	waiting atomic.Int64 // how many tasks wait for it

	collected chan struct{} // holds a value once wait has returned its result

	done    chan struct{} // closed when it has ended
	results []lua.LValue  // what the function returned; valid once done is closed
	err     error         // the function's error; valid once done is closed
}

// TaskClass returns the class of task objects for one VM.
func TaskClass() *object.Class[*Task] {
	return &object.Class[*Task]{
		Name: "task",
		Fields: map[string]func(*lua.LState, *Task) lua.LValue{
			"done": func(_ *lua.LState, t *Task) lua.LValue { return lua.LBool(t.isDone()) },
		},
		Methods: map[string]func(*lua.LState, *Task) int{
			"cancel": func(_ *lua.LState, t *Task) int { t.cancel(); return 0 },
		},
		Print: func(t *Task) string { return t.name },
	}
}

// Held implements [vm.Holder].
func (t *Task) Held() []lua.LValue { return t.results }

func (t *Task) isDone() bool {
	select {
	case <-t.done:
		return true
	default:
		return false
	}
}

// readDelay reads how long to wait. A negative number, as in sleep(deadline - time.now()), means that the time has come.
func readDelay(v lua.LValue) (time.Duration, error) {
	if seconds, isNumber := v.(lua.LNumber); isNumber && seconds < 0 {
		return 0, nil
	}
	return args.Duration(v)
}

type idleKey struct{}

// WithIdleWatcher returns a context whose task calls onIdle whenever it calls sleep or wait.
func WithIdleWatcher(ctx context.Context, onIdle func()) context.Context {
	return context.WithValue(ctx, idleKey{}, onIdle)
}

// idle is [vm.Wait] for sleep and wait.
func idle(L *lua.LState, wait func(context.Context)) {
	if onIdle, isWatched := vm.Context(L).Value(idleKey{}).(func()); isWatched {
		onIdle()
	}
	vm.Wait(L, wait)
}

// Sleep implements sleep(PAUSE).
func (ts *Tasks) Sleep(L *lua.LState) int {
	ts.env.RequireActive(L, "sleep")
	d, err := readDelay(L.Get(1))
	if err != nil {
		L.RaiseError("sleep: %v", err)
	}
	if ts.env.Mocks != nil {
		d += 100 * time.Microsecond // as in life: what the engine does at the same instant comes first
	}
	idle(L, func(ctx context.Context) {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	})
	return 0
}

// Spawn implements spawn(f, ...), which runs f concurrently with its caller. The tasks of the library are neither
// listed nor part of a run: it starts them again in the next version of the policy.
func (ts *Tasks) Spawn(L *lua.LState) int {
	parent := vm.Context(L)
	ctx := host.WithoutCheckDeadline(parent)
	register := func() (context.Context, *work.Item) {
		if caller, _ := vm.Caller(L); caller != nil && strings.HasPrefix(caller.SourceName, host.LibraryPrefix) {
			return ts.env.Work.Start(work.WithMandate(ctx, work.MandateOf(parent)), work.Unlisted())
		}
		ctx, item := ts.env.Work.Start(work.ParentOf(parent).PassOn(ctx), work.At(model.WorkTask, host.Here(L), ""))
		// Nobody can wait for a task whose object is dropped.
		return ts.log.watch(ctx, taskName(L), misuse.ResultsOfCall(L)), item
	}
	return ts.SpawnAs(L, 1, register, func(error) {})
}

func taskName(L *lua.LState) string { return "spawn at " + host.Here(L).String() }

// SpawnAs is spawn for a task that register adds to the policy's work. The function is argument n, and its own
// arguments follow. SpawnAs calls ended with the task's error.
func (ts *Tasks) SpawnAs(L *lua.LState, n int, register func() (context.Context, *work.Item), ended func(error)) int {
	ts.env.RequireActive(L, "spawn")
	f, ok := L.Get(n).(*lua.LFunction)
	if !ok {
		L.RaiseError("spawn: want a function, got %s", args.Show(L.Get(n)))
	}
	given := make([]lua.LValue, 0, L.GetTop()-n)
	for i := n + 1; i <= L.GetTop(); i++ {
		given = append(given, L.Get(i))
	}
	t := &Task{name: taskName(L), done: make(chan struct{}), collected: make(chan struct{}, 1)}
	ctx, item := register()
	ctx, cancel := context.WithCancel(ctx)
	t.item, t.ctx, t.cancel = item, ctx, cancel
	siblings := ts.log.join(t.name)
	results := misuse.ResultsOfCall(L)
	ts.running.Add(1)
	err := ts.env.VM.Go(ctx, func(L *lua.LState) (err error) {
		t.results, err = vm.Call(L, f, given...)
		return err
	}, func(err error) {
		defer ts.running.Done()
		defer cancel()
		ts.env.Work.NoteResult(ctx, err)
		item.End()
		ended(err)
		t.err = err
		isAwaited := t.waiting.Load() > 0
		mayBeCollected := results == misuse.ResultsRead && work.JobRunOf(ctx) != nil
		if err != nil && !isAwaited && mayBeCollected && !errors.Is(err, vm.ErrCanceled) {
			ts.running.Go(func() { ts.log.leave(ctx, siblings, err, t.awaitCollection()) })
		} else {
			ts.log.leave(ctx, siblings, err, isAwaited)
		}
		close(t.done)
	})
	if err != nil {
		ts.log.leave(ctx, siblings, err, true)
		ts.running.Done()
		item.End()
		cancel()
		L.RaiseError("spawn: %v", err)
	}
	L.Push(ts.class.Object(L, t))
	return 1
}

// Wait implements wait(TASK [, TIMEOUT]). It returns true and the results of the task's
// function, or false and a reason.
func (ts *Tasks) Wait(L *lua.LState) int {
	ts.env.RequireActive(L, "wait")
	t := ts.class.Argument(L, 1, "wait")
	var timeout <-chan struct{} // nil never fires
	if L.Get(2) != lua.LNil {
		d, err := readDelay(L.Get(2))
		if err != nil {
			L.RaiseError("wait: %v", err)
		}
		limited, cancel := pausable.WithTimeout(vm.Context(L), d, context.DeadlineExceeded)
		defer cancel()
		timeout = limited.Done()
	}
	ended := false
	t.waiting.Add(1)
	defer t.waiting.Add(-1) // If the caller is cancelled, idle does not return.
	idle(L, func(ctx context.Context) { ended = t.await(ctx, timeout) })
	if ended {
		t.item.NoteAwaited()
		select {
		case t.collected <- struct{}{}:
		default:
		}
	}
	// A timeout or a cancellation is the policy's own choice, and so no failure.
	if ended && !errors.Is(t.err, vm.ErrCanceled) {
		misuse.Awaited(L, t.ctx, t.err)
	}
	return t.pushResults(L, ended)
}

// collectionTime limits how long the error of a task waits for its job, which may be an endless loop.
const collectionTime = time.Hour

// awaitCollection reports whether the job of a failed task receives the error through wait before its function returns.
func (t *Task) awaitCollection() bool {
	select {
	case <-t.collected:
		return true
	case <-work.JobRunOf(t.ctx).Returned():
	case <-time.After(collectionTime):
	}
	return len(t.collected) > 0
}

// await waits for the task, and reports whether it ended in time.
func (t *Task) await(ctx context.Context, timeout <-chan struct{}) bool {
	if t.isDone() {
		return true
	}
	select {
	case <-t.done:
		return true
	case <-timeout:
	case <-ctx.Done():
	}
	return false
}

// pushResults returns the results of wait to Lua.
func (t *Task) pushResults(L *lua.LState, ended bool) int {
	switch {
	case !ended:
		return returnFalse(L, fmt.Sprintf("%s did not finish in time", t.name))
	case errors.Is(t.err, vm.ErrCanceled):
		return returnFalse(L, t.name+" was canceled")
	case t.err != nil:
		return returnFalse(L, host.Clip(t.err.Error()))
	}
	L.Push(lua.LTrue)
	for _, v := range t.results {
		L.Push(v)
	}
	return 1 + len(t.results)
}

func returnFalse(L *lua.LState, why string) int {
	L.Push(lua.LFalse)
	L.Push(lua.LString(why))
	return 2
}
