package vm

import (
	"time"

	lua "github.com/yuin/gopher-lua"
)

// A thread is a Lua thread with its task. It is also the context of the Lua thread:
// gopher-lua calls Done before each instruction, which counts against the budget.
type thread struct {
	l      *lua.LState
	task   *task
	owner  *lua.LState    // the coroutine that runs here; nil: none
	caller *lua.LState    // waits in pcall for this thread; nil: none
	state  string         // the result of coroutine.status; "" if this is not a coroutine
	body   *lua.LFunction // the function of a coroutine, which is not on its stack
	uses   int
}

func (th *thread) Deadline() (time.Time, bool) { return time.Time{}, false }
func (th *thread) Value(key any) any           { return th.task.ctx.Value(key) }
func (th *thread) Err() error                  { return th.task.budget.endReason }

// Done is called before each Lua instruction.
func (th *thread) Done() <-chan struct{} {
	t := th.task
	t.budget.untilCheck--
	if t.budget.untilCheck > 0 {
		return nil
	}
	return t.checkLimits(th.l)
}

// makeCurrent makes th the running thread.
func (th *thread) makeCurrent() { th.l.G.CurrentThread = th.l }

// threadOf returns the thread of L, or nil for the main state.
func threadOf(L *lua.LState) *thread {
	th, _ := L.Context().(*thread)
	return th
}

const (
	maxIdle     = 1024 // idle threads that are kept, enough for a batch of checks that start together
	maxUses     = 1000 // uses of a thread, because gopher-lua keeps data in it
	maxRegistry = 4096 // stack slots of a thread that is kept
)

// takeThread returns an idle or a new thread for t. The caller holds the VM lock.
func (v *VM) takeThread(t *task) *thread {
	if n := len(v.idle); n > 0 {
		th := v.idle[n-1]
		v.idle = v.idle[:n-1]
		th.task = t
		return th
	}
	l, _ := v.main.NewThread()
	return v.attachThread(l, t)
}

// attachThread makes l a thread of t, which counts its instructions.
func (v *VM) attachThread(l *lua.LState, t *task) *thread {
	th := &thread{l: l, task: t}
	l.SetContext(th)
	return th
}

// returnThread keeps a thread for later use, unless it is worn or too large.
func (v *VM) returnThread(th *thread) {
	th.l.SetTop(0)
	th.uses++
	th.task, th.owner, th.caller = nil, nil, nil
	if th.uses < maxUses && len(v.idle) < maxIdle && cap(threadStack(th.l)) <= maxRegistry {
		v.idle = append(v.idle, th)
	}
}
