package vm

import (
	"errors"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// An errorOrigin knows whether the error that a task is propagating was raised on purpose, by error or assert. Lua
// errors are plain strings, so the value itself cannot carry that fact.
type errorOrigin struct {
	isDeliberate bool

	// caughtBug is the last error that the task has caught and had not raised on purpose. It is nil if there is none.
	caughtBug lua.LValue
}

// noteRaised records that error or assert raises a value. Passing on a caught bug unchanged, as after a clean-up, does
// not make it deliberate.
func noteRaised(L *lua.LState, value lua.LValue) {
	if th := threadOf(L); th != nil {
		origin := &th.task.origin
		origin.isDeliberate = value != origin.caughtBug
	}
}

// noteCaught records that Lua code has caught an error, and reports whether that was a bug.
func (o *errorOrigin) noteCaught(value lua.LValue) (isBug bool) {
	isBug = !o.isDeliberate && goError(value) == nil
	o.isDeliberate = false
	if isBug {
		o.caughtBug = value
	}
	return isBug
}

// noteProtectedError records the error with which a call of fn by pcall has ended. The built-in library catches the
// errors of a policy's callbacks only to reword them, so a bug that it catches is reported here.
func (t *task) noteProtectedError(L *lua.LState, fn lua.LValue, err *lua.ApiError) {
	isBug := t.origin.noteCaught(err.Object)
	report := Of(L).opts.Bug
	if !isBug || report == nil || t.budget.endReason != nil {
		return
	}
	caller, _ := Caller(L)
	isCaughtByLibrary := caller != nil && strings.HasPrefix(caller.SourceName, "[")
	callee, isFunction := fn.(*lua.LFunction)
	if isCaughtByLibrary && isFunction && !callee.IsG {
		report(L, errorOf(L, fn, err, nil))
	}
}

// noteUncaught reports the error that has ended the outermost function of a task, if it is a bug. A cancellation is no
// [Error], and the failure that try raises is the cause of one.
func (t *task) noteUncaught(L *lua.LState, err error) {
	wasDeliberate := t.origin.isDeliberate
	t.origin.isDeliberate = false

	luaErr, isLuaError := errors.AsType[*Error](err)
	report := Of(L).opts.Bug
	if !isLuaError || report == nil {
		return
	}
	isAccident := luaErr.cause == nil && !wasDeliberate
	if isAccident || errors.Is(err, ErrBudget) {
		report(L, luaErr)
	}
}
