package luaapi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/luaapi/args"
	"luavs/luaapi/object"
	"luavs/luaapi/vm"
)

// attemptShare is the part of a decision's remaining time that one attempt may use. The rest is for
// further attempts, and for deciding without the result.
const attemptShare = 0.9

var errAttemptTimeout = errors.New("it did not return within the time limit of the decision")

// attempt implements vs:attempt(NAME, f), which returns whether f succeeded. The function runs as a task
// of its own, so the decision survives what pcall cannot catch: a hang, or an exhausted CPU budget.
func attempt(L *lua.LState, vs *virtualServer) int {
	const what = "attempt"
	name := object.ArgText(L, 2, what)
	f, ok := L.Get(3).(*lua.LFunction)
	if !ok {
		L.RaiseError("%s: want a name and a function, got %s", what, args.Show(L.Get(3)))
	}
	vs.rt.RequireActive(L, what)
	if vs.view == nil {
		L.RaiseError("%s: works only on the virtual server that a policy function receives", what)
	}
	var err error
	vm.Wait(L, func(ctx context.Context) { err = vs.rt.callInTime(ctx, f) })
	if err != nil {
		vs.reportFailure(L, fmt.Errorf("%s failed: %w", name, err))
	}
	L.Push(lua.LBool(err == nil))
	return 1
}

// callInTime calls f, and cancels it somewhat before the deadline of ctx.
func (rt *runtime) callInTime(ctx context.Context, f *lua.LFunction) error {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Duration(attemptShare*float64(time.Until(deadline))))
		defer cancel()
	}
	err := rt.VM.Do(ctx, func(L *lua.LState) error {
		_, err := vm.Call(L, f)
		return err
	})
	if err != nil && ctx.Err() != nil {
		return errAttemptTimeout
	}
	return err
}

// reportFailure makes a failed attempt a problem of the decision. A preview has no status that could show
// it, so there the decision fails.
func (vs *virtualServer) reportFailure(L *lua.LState, err error) {
	if isPreview := vs.rt.Handle.To.Load() == nil; isPreview {
		L.Error(lua.LString(err.Error()), 0)
	}
	vs.failures = joinProblems(vs.failures, checks.OneLine(err.Error()))
	if vs.rt.Failed != nil {
		vs.rt.Failed("policy function of "+vs.view.Name, err)
	}
}

// joinProblems returns the problems that are not empty in one line.
func joinProblems(problems ...string) string {
	return strings.Join(slices.DeleteFunc(problems, func(p string) bool { return p == "" }), "; ")
}
