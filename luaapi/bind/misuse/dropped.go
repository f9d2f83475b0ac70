package misuse

import (
	"context"
	"fmt"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/vm"
)

// This file notices that an action of a policy has failed, and that the policy does not read its result.
//
// Whoever calls a function of the policy decides what follows, with [StopAtDropped] or [ReportDropped]. Nothing follows
// in other functions, such as checks and set-up code.

// Results says whether anybody reads what a function returns.
type Results bool

// The values of [Results].
const (
	ResultsRead    Results = true
	ResultsIgnored Results = false
)

// ResultsOfCall says whether the policy reads the results of the running Go function.
func ResultsOfCall(L *lua.LState) Results { return Results(!args.DropsResults(L)) }

const advice = "; to ignore this failure, use pcall or write local _ = before the call"

// A watch observes one call of a function. Only the task of that function writes last.
type watch struct {
	report func(error) // nil if the function stops
	last   error
}

type (
	watchKey   struct{}
	resultsKey struct{}
)

func watchOf(ctx context.Context) *watch {
	w, _ := ctx.Value(watchKey{}).(*watch)
	return w
}

// StopAtDropped returns the context for a function in which a dropped failure raises an error.
func StopAtDropped(ctx context.Context, results Results) context.Context {
	return context.WithValue(NestDropped(ctx, results), watchKey{}, &watch{})
}

// ReportDropped returns the context for a function that continues after a dropped failure. Each is passed to report at
// once, because the function may never return.
func ReportDropped(ctx context.Context, results Results, report func(error)) context.Context {
	return context.WithValue(NestDropped(ctx, results), watchKey{}, &watch{report: report})
}

// NestDropped returns the context for a function that runs in a task of its own while that of ctx waits for it. Its
// failures count as those of the waiting function.
func NestDropped(ctx context.Context, results Results) context.Context {
	return context.WithValue(ctx, resultsKey{}, results)
}

// LastDropped returns the last failure that was reported for the function of a context, or nil. That function must have
// ended.
func LastDropped(ctx context.Context) error {
	if w := watchOf(ctx); w != nil {
		return w.last
	}
	return nil
}

// Action makes a Lua function an action, which fails by returning nil and a reason.
func Action(act lua.LGFunction) lua.LGFunction {
	return ActionWithResult(act, func(*lua.LState, lua.LValue) *host.Failure { return nil })
}

// An Examiner returns the failure that a result stands for, such as an exit code other than 0, or nil.
type Examiner func(*lua.LState, lua.LValue) *host.Failure

// ActionWithResult is [Action] for a function that may also fail although it returns a result.
func ActionWithResult(act lua.LGFunction, examine Examiner) lua.LGFunction {
	return func(L *lua.LState) int {
		count := act(L)
		w := watchOf(vm.Context(L))
		if w != nil && losesResults(L) {
			w.heed(L, failureAt(L, L.GetTop()-count+1, examine))
		}
		return count
	}
}

// losesResults reports whether the results of the running action go unnoticed.
func losesResults(L *lua.LState) bool {
	ignoresResults := vm.Context(L).Value(resultsKey{}) == ResultsIgnored
	isDropped := args.CallSiteOf(L).IsOfPolicy() && args.LosesResults(L, ignoresResults)
	return isDropped && !args.IsProtectedCall(L)
}

// heed stops the function or reports a failure, unless that is nil.
func (w *watch) heed(L *lua.LState, failure *host.Failure) {
	if failure == nil {
		return
	}
	failure.Reason += advice
	if w.report == nil {
		L.Error(&lua.LUserData{Value: failure, Metatable: lua.LNil}, 0)
	}
	w.last = fmt.Errorf("%v: %w", host.Here(L), failure)
	w.report(w.last)
}

// failureAt returns the failure in the results that begin at an index of the stack, or nil.
func failureAt(L *lua.LState, first int, examine Examiner) *host.Failure {
	if lua.LVAsBool(L.Get(first)) {
		return examine(L, L.Get(first))
	}
	return &host.Failure{Reason: L.Get(first + 1).String(), Cause: check.Cause(lua.LVAsString(L.Get(first + 2)))}
}
