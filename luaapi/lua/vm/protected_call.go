package vm

import (
	lua "github.com/yuin/gopher-lua"
)

// maxDepth is how deep protected calls and coroutines can be nested, because each needs
// the stack of the goroutine.
const maxDepth = 190

// Call calls fn, which can be any callable value, and returns its results, or an [*Error].
// Bindings must use it for callbacks: an error in fn does not affect the local variables of
// the functions that called the binding.
func Call(L *lua.LState, fn lua.LValue, args ...lua.LValue) ([]lua.LValue, error) {
	isIdle := threadInternalsOf(L).currentFrame == nil
	if isIdle && threadOf(L) != nil {
		th := threadOf(L)
		results, err := callOn(th, fn, args) // nothing else runs on L, so there is nothing to protect
		th.task.noteUncaught(L, err)
		return results, err
	}
	th := enterProtected(L)
	results, err := callOn(th, fn, args)
	leaveProtected(L, th)
	return results, err
}

// callOn calls fn on a thread.
func callOn(th *thread, fn lua.LValue, args []lua.LValue) ([]lua.LValue, error) {
	L, base := th.l, th.l.GetTop()
	L.Push(fn)
	for _, a := range args {
		L.Push(a)
	}
	th.task.budget.switchThread()
	if err := L.PCall(len(args), lua.MultRet, nil); err != nil {
		th.discardAfterPanic(err)
		return nil, th.task.result(L, fn, err)
	}
	results := make([]lua.LValue, L.GetTop()-base)
	for i := range results {
		results[i] = L.Get(base + i + 1)
	}
	L.SetTop(base)
	return results, nil
}

// discardAfterPanic prevents that the thread is used again if err is a Go panic.
func (th *thread) discardAfterPanic(err error) {
	if e, ok := err.(*lua.ApiError); ok && e.Type == lua.ApiErrorPanic {
		th.uses = maxUses
	}
}

// enterProtected returns a separate thread for a call from L that may fail.
func enterProtected(L *lua.LState) *thread {
	from := threadOf(L)
	if from == nil {
		L.RaiseError("nothing can be called here")
	}
	from.task.addNesting(L)
	th := from.task.vm.takeThread(from.task)
	th.owner, th.caller = from.owner, L
	th.task.threads = append(th.task.threads, th)
	th.makeCurrent()
	return th
}

// Protector returns the thread that waits in a protected call for L, or nil.
func Protector(L *lua.LState) *lua.LState {
	if th := threadOf(L); th != nil {
		return th.caller
	}
	return nil
}

// addNesting counts a nested protected call or coroutine. It raises an error if there are
// too many.
func (t *task) addNesting(L *lua.LState) {
	if t.depth >= maxDepth {
		L.RaiseError("stack overflow (more than %d protected calls or coroutines inside each other)", maxDepth)
	}
	t.depth++
}

// leaveProtected returns from a thread of enterProtected to L.
func leaveProtected(L *lua.LState, th *thread) {
	th.task.depth--
	th.task.budget.switchThread()
	th.task.threads = th.task.threads[:len(th.task.threads)-1]
	th.task.vm.returnThread(th)
	L.G.CurrentThread = L
}

func basePcall(L *lua.LState) int {
	L.CheckAny(1)
	return pcall(L, L.GetTop())
}

func baseXpcall(L *lua.LState) int {
	L.CheckAny(1)
	handler := L.CheckAny(2)
	L.SetTop(1)
	if n := pcall(L, 1); L.Get(1) == lua.LTrue {
		return n
	}
	L.Replace(1, handler)
	pcall(L, 2)
	if L.Get(1) == lua.LFalse {
		L.Replace(2, lua.LString("error in error handling"))
	}
	L.Replace(1, lua.LFalse)
	L.SetTop(2)
	return 2
}

// pcall calls a function. The last n values on L are the function and its arguments. It
// pushes true and the results, or false and the error value.
func pcall(L *lua.LState, n int) int {
	th, fn := enterProtected(L), L.Get(-n)
	L.XMoveTo(th.l, n)
	th.task.budget.switchThread()
	err := th.l.PCall(n-1, lua.MultRet, nil)
	if err != nil {
		raised := err.(*lua.ApiError)
		raised.Object = rewriteError(L, fn, raised.Object)
		th.task.noteProtectedError(L, fn, raised)
		L.Push(lua.LFalse)
		L.Push(th.task.caught.catch(raised.Object))
	} else {
		L.Push(lua.LTrue)
		th.l.XMoveTo(L, th.l.GetTop())
	}
	th.discardAfterPanic(err)
	leaveProtected(L, th)
	return L.GetTop()
}
