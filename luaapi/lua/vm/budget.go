package vm

import (
	"runtime"
	"sync/atomic"
	"time"

	lua "github.com/yuin/gopher-lua"
	"golang.org/x/sys/unix"
)

// checkEvery is how many Lua instructions run between two checks of the clock. They take
// about 30 µs; reading the clock may take as long where it is a system call.
const checkEvery = 1024

// stallFactor is how many times the limit a task may take in real time. It is for bindings that block; a
// process with a twentieth of a processor stays well below it.
const stallFactor = 100

// A budget limits how long a task runs without waiting, in processor time of its own. It counts
// instructions and reads the clocks once every checkEvery, so short runs make no system call.
type budget struct {
	limit      time.Duration // how long the task may hold the VM lock in one go
	slowdown   time.Duration // the CPU time is divided by this before it counts as used
	untilCheck int           // instructions until the next check
	postponed  int           // more instructions until then; the thread is prepared before them
	counting   bool          // the goroutine is locked to its thread, whose processor time counts
	real, own  time.Duration // when used was counted last: the real time, and the thread's
	used       time.Duration // of the limit
	stalled    time.Duration // real time since the task got the lock
	endReason  error         // why the task must end; nil: it may run

	// total is the CPU time of the VM. Until the budget is counting, the time that has elapsed since began stands in for
	// the thread's, because it is much cheaper to read.
	total *atomic.Int64
	began time.Time
}

// restart resets the budget when the task gets the VM lock.
func (b *budget) restart() {
	b.untilCheck, b.postponed, b.used, b.stalled = 1, checkEvery, 0, 0
	b.began = time.Now()
}

// switchThread makes the next instruction call prepare, because it runs on another Lua thread.
func (b *budget) switchThread() { b.postponed, b.untilCheck = b.postponed+max(b.untilCheck, 1), 1 }

// prepare is called before the first instruction on L, and before its call stack can be full.
func (b *budget) prepare(L *lua.LState) {
	L.Panic = panicExplained // PCall has set another
	const perInstruction = 4 // calls that one instruction can begin, at most
	room := growCallStack(L)
	if room < 2*perInstruction {
		L.RaiseError("stack overflow (more than %d calls inside each other: does a function call itself without end?)", maxCalls)
	}
	n := min(b.postponed, room/perInstruction)
	b.untilCheck, b.postponed = n, b.postponed-n
}

// resume begins to count the processor time of this thread.
func (b *budget) resume() {
	runtime.LockOSThread()
	b.counting, b.real, b.own = true, now(), read(unix.CLOCK_THREAD_CPUTIME_ID)
}

// pause counts the time until now and no more. It must be called before the goroutine waits or
// ends.
func (b *budget) pause() {
	if !b.counting {
		b.total.Add(int64(time.Since(b.began)))
		return
	}
	b.count(now())
	b.counting = false
	runtime.UnlockOSThread()
}

// count adds the time since the last call. A process that was stopped meanwhile, with all others,
// is no reason to end a task: one call adds no more than the limit to the real time.
func (b *budget) count(t time.Duration) {
	own := read(unix.CLOCK_THREAD_CPUTIME_ID)
	b.used += (own - b.own) / b.slowdown
	b.total.Add(int64(own - b.own))
	b.stalled += min(t-b.real, b.limit)
	b.real, b.own = t, own
}

// charge counts the work of a library function as n instructions.
func (b *budget) charge(n int) {
	b.untilCheck, b.postponed = 1, max(0, b.untilCheck+b.postponed-n-1)
}

// Work counts the work of a binding as n Lua instructions, of about 30 ns each, so that
// the budget is checked soon enough.
func Work(L *lua.LState, n int) {
	if th := threadOf(L); th != nil {
		th.task.budget.charge(n)
	}
}

// ScaleBudget raises the budget of the running task to a multiple of the VM's, for work that grows with its input. It
// never lowers the budget, and repeated calls do not add up.
func ScaleBudget(L *lua.LState, factor int) {
	th := threadOf(L)
	if th == nil || factor <= 1 {
		return
	}
	scaled := time.Duration(factor) * th.task.vm.Limits().Budget
	th.task.budget.limit = max(th.task.budget.limit, scaled)
}

// checkBudget raises an error if the task must end. Library functions call it in long loops.
func checkBudget(L *lua.LState) {
	if th := threadOf(L); th != nil && th.task.checkLimits(L) != nil {
		L.RaiseError("%s", th.Err())
	}
}

// Uncounted runs f without releasing the VM lock, and does not count its time against
// the script's budget. Use it for short waits during which no other task may run.
func Uncounted(L *lua.LState, f func()) {
	th := threadOf(L)
	if th == nil {
		f()
		return
	}
	b := &th.task.budget
	if b.counting {
		defer b.resume()
	} else {
		defer func() { b.began = time.Now() }()
	}
	b.pause()
	b.began = time.Now() // f may pause again, which must not count the same time twice.
	f()
}

// closedChannel is the Done channel of a task that must end.
var closedChannel = func() chan struct{} { c := make(chan struct{}); close(c); return c }()

// checkLimits returns closedChannel if the task must end: it is cancelled, or over its
// budget or the VM's memory limit. From then on it is called before each instruction and
// always returns the same.
func (t *task) checkLimits(L *lua.LState) <-chan struct{} {
	b := &t.budget
	if !t.hasRunLua { // Most tasks are too short to reach another check.
		t.hasRunLua = true
		t.enforceMemoryLimit(L)
	}
	if b.postponed > 0 && b.endReason == nil {
		b.prepare(L)
		return nil
	}
	if b.endReason == nil {
		b.endReason = t.canceled()
	}
	if b.endReason == nil && b.exceeded() {
		b.endReason = t.overBudget(L)
	}
	t.enforceMemoryLimit(L)
	if b.endReason != nil {
		b.untilCheck = 0
		return closedChannel
	}
	b.postponed = checkEvery
	b.prepare(L)
	return nil
}

// exceeded reports whether the limit is used up. To read the clocks takes system calls, so it is
// done once for each hundredth of the limit.
func (b *budget) exceeded() bool {
	if !b.counting {
		b.pause() // This adds the time until now to the total.
		b.resume()
		return false
	}
	if t := now(); t-b.real >= b.limit/100 {
		b.count(t)
	}
	return b.used > b.limit || b.stalled > stallFactor*b.limit
}

// now returns the time of a real clock. In a testing/synctest bubble time.Now does not
// advance while a script runs, so an endless loop would never be stopped.
func now() time.Duration { return read(unix.CLOCK_MONOTONIC) }

func read(clock int32) time.Duration {
	var ts unix.Timespec
	if err := unix.ClockGettime(clock, &ts); err != nil {
		return time.Duration(time.Now().UnixNano())
	}
	return time.Duration(ts.Nano())
}
