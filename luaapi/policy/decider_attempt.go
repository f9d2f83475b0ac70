package policy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model/problem"
	"luavs/internal/clock/pausable"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// attemptShare is the fraction of a decision's remaining time that one call of vs:attempt may use. The rest is left for
// further attempts, and for completing the decision without the result.
const attemptShare = 0.9

var errAttemptTimeout = errors.New("it did not return within the time limit of the decision")

// attempt implements vs:attempt(NAME, f), with which a policy function calls code that may fail without failing the
// decision. It returns whether f succeeded. The function runs as a separate task, so the decision also survives what
// pcall cannot catch: a hang, or an exhausted CPU budget. Previews are an exception; see [virtualServer.reportFailure].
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
	vm.Wait(L, func(ctx context.Context) { err = vs.callInTime(ctx, f) })
	if err != nil {
		vs.reportFailure(L, fmt.Errorf("%s failed: %w", name, err))
	}
	L.Push(lua.LBool(err == nil))
	return 1
}

// callInTime calls f in a new task, and cancels it after [attemptShare] of the time that remains until the deadline of
// ctx.
func (vs *virtualServer) callInTime(ctx context.Context, f *lua.LFunction) error {
	if deadline, ok := ctx.Deadline(); ok {
		timeout := time.Duration(attemptShare * float64(time.Until(deadline)))
		var cancel context.CancelFunc
		ctx, cancel = pausable.WithTimeout(ctx, timeout, errAttemptTimeout)
		defer cancel()
	}

	err := vs.rt.VM.Do(ctx, func(L *lua.LState) error {
		scaleBudget(L, vs.view)
		_, err := vm.Call(L, f)
		return err
	})

	// The context also ends when a reload or a shutdown cancels the whole decision. The result is unused in that case,
	// because [vm.Wait] ends the calling task.
	if err != nil && ctx.Err() != nil {
		return errAttemptTimeout
	}
	return err
}

// reportFailure adds a failed attempt to the problem text of the current decision, which the status shows. In a
// preview, such as luavs plan, there is no status, so it raises a Lua error that fails the decision instead.
func (vs *virtualServer) reportFailure(L *lua.LState, err error) {
	// A preview runs the functions of a loaded policy without giving it to an engine, so its handle leads nowhere.
	isPreview := vs.rt.Handle.To.Load() == nil
	if isPreview {
		raiseVerbatim(L, err.Error())
	}
	vs.failures = joinProblems(vs.failures, textfmt.OneLine(err.Error()))
	if vs.rt.Failed != nil {
		vs.rt.Failed(problem.DecisionProblem, "policy function of "+vs.view.Name, err)
	}
}

// joinProblems joins descriptions of problems into one line, and skips empty ones. It may overwrite a slice that is
// passed as problems.
func joinProblems(problems ...string) string {
	nonEmpty := slices.DeleteFunc(problems, func(p string) bool { return p == "" })
	return strings.Join(nonEmpty, "; ")
}
