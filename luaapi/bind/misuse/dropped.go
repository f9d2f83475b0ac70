package misuse

import (
	"context"
	"fmt"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// This file notices that an action of a policy has failed, and that the policy does not read its result.
//
// Whoever calls a function of the policy decides what follows, with [FailAtDropped], [StopAtDropped] or [ReportDropped].
// Nothing follows in other functions, such as checks and set-up code.

// Results says whether anybody reads what a function returns.
type Results bool

// The values of [Results].
const (
	ResultsRead    Results = true
	ResultsIgnored Results = false
)

// These functions return their arguments, unless the first is one that they reject. Only must rejects a failed result.
var (
	relaysOfTrue         = []string{"assert", "try", "must"}
	relaysOfFailedResult = []string{"assert", "try"}
)

// ResultsOfCall says whether the policy reads the results of the running Go function, the first of which is no failure.
func ResultsOfCall(L *lua.LState) Results { return Results(fateOf(L, relaysOfTrue) != vm.Dropped) }

// fateOf returns what becomes of the results of the running Go function, which some relays would pass on.
func fateOf(L *lua.LState, relays []string) vm.Fate {
	fate := vm.FateOfResults(L, vm.Relays{Direct: relays, AfterPcall: relaysOfTrue})
	if end := endOf(vm.Context(L)); fate == vm.EndsTask && end != nil && end.results == ResultsIgnored {
		return vm.Dropped
	}
	return fate
}

// A watch observes one call of a function. Only the task of that function writes last.
type watch struct {
	report   func(error) // nil if the function stops
	isStrict bool        // a pcall around the statement is no excuse
	last     error

	// isUndecided is true from [Undecided] until its action returns.
	isUndecided bool
}

// A taskEnd describes the results of a task.
type taskEnd struct {
	results Results

	// unread is nil unless the task has returned the results of an action without reading them.
	unread outcome
}

// An outcome returns the failure of an action, or nil. It is called only if nothing else will read the results.
type outcome func(*lua.LState) *host.Failure

type (
	watchKey struct{}
	endKey   struct{}
)

func endOf(ctx context.Context) *taskEnd {
	end, _ := ctx.Value(endKey{}).(*taskEnd)
	return end
}

func watchOf(ctx context.Context) *watch {
	w, _ := ctx.Value(watchKey{}).(*watch)
	return w
}

// FailAtDropped returns the context for a function in which a dropped failure raises an error, even inside a pcall. A
// pcall around several steps is there to clean up, so the caller must report [LastDropped] if the function succeeds.
func FailAtDropped(ctx context.Context, results Results) context.Context {
	return context.WithValue(NestDropped(ctx, results), watchKey{}, &watch{isStrict: true})
}

// StopAtDropped returns the context for a function in which a dropped failure raises an error, except inside a pcall.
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
	return context.WithValue(ctx, endKey{}, &taskEnd{results: results})
}

// LastDropped returns the last failure that was raised or reported for the function of a context, or nil. That function must have
// ended.
func LastDropped(ctx context.Context) error {
	if w := watchOf(ctx); w != nil {
		return w.last
	}
	return nil
}

// Action makes a Lua function an action, which fails by returning nil and a reason.
func Action(act lua.LGFunction) lua.LGFunction {
	return ActionWithResult(act, lua.LVAsBool, func(*lua.LState, lua.LValue) *host.Failure { return nil })
}

// An Examiner returns the failure that a result stands for, such as an exit code other than 0, or nil.
type Examiner func(*lua.LState, lua.LValue) *host.Failure

// ActionWithResult is [Action] for a function that may also fail although it returns a result. Unlike examine, hasEffect
// sees every first result, and so must have no side effect.
func ActionWithResult(act lua.LGFunction, hasEffect func(lua.LValue) bool, examine Examiner) lua.LGFunction {
	return func(L *lua.LState) int {
		count := act(L)
		first := L.GetTop() - count + 1
		result, reason, cause := L.Get(first), L.Get(first+1), L.Get(first+2)
		if hasEffect(result) || cause == lua.LString(check.Timeout) {
			work.NoteEffect(vm.Context(L))
		}
		w := watchOfCall(L)
		if w == nil {
			return count
		}
		if w.isUndecided {
			w.isUndecided = false
			return count
		}
		if lua.LVAsBool(result) {
			w.follow(L, relaysOfFailedResult, func(L *lua.LState) *host.Failure { return examine(L, result) })
		} else {
			w.follow(L, nil, failed(reason.String(), check.Cause(lua.LVAsString(cause))))
		}
		return count
	}
}

// Undecided says that the running action continues in the background, so that dropping its result is no failure.
func Undecided(L *lua.LState) {
	if w := watchOfCall(L); w != nil {
		w.isUndecided = true
	}
}

// Interrupted reports the failure of the running action of a cancelled handler, unless the policy assigns or uses the
// result. Nothing returns that result any more, so must only counts as passing it on.
func Interrupted(L *lua.LState, failure *host.Failure) {
	if w := watchOfCall(L); w != nil && w.report != nil {
		w.follow(L, relaysOfTrue, func(*lua.LState) *host.Failure { return failure })
	}
}

// Awaited treats the running call of wait as an action, which fails with its task. That task has ended with the given
// context and error, which may be nil.
func Awaited(L *lua.LState, task context.Context, err error) {
	w, end := watchOfCall(L), endOf(task)
	switch {
	case w == nil:
	case err != nil:
		w.follow(L, nil, failedTask(err))
	case w.isStrict && LastDropped(task) != nil:
		w.follow(L, relaysOfTrue, failedTask(LastDropped(task)))
	case end != nil && end.unread != nil:
		w.follow(L, relaysOfTrue, end.unread)
	}
}

func failedTask(err error) outcome {
	return failed(host.Clip(err.Error()), "")
}

func failed(reason string, cause check.Cause) outcome {
	return func(*lua.LState) *host.Failure { return &host.Failure{Reason: reason, Cause: cause} }
}

// watchOfCall returns nil if a failure of the running action is excused. That is so if shipped Lua or another Go
// function calls it, as in pcall(exec.run, ...).
func watchOfCall(L *lua.LState) *watch {
	w := watchOf(vm.Context(L))
	if w == nil {
		return nil
	}
	isOfPolicy := args.CallSiteOf(L).IsOfPolicy() || vm.IsFirstOfTask(L)
	isExcused := !w.isStrict && args.IsProtectedCall(L)
	if !isOfPolicy || isExcused {
		return nil
	}
	return w
}

// follow heeds the outcome of the running action if its results are dropped. If they end the task, it leaves that to
// [Awaited].
func (w *watch) follow(L *lua.LState, relays []string, o outcome) {
	switch fateOf(L, relays) {
	case vm.Dropped:
		w.heed(L, o(L))
	case vm.EndsTask:
		endOf(vm.Context(L)).unread = o
	}
}

// heed stops the function or reports a failure, unless that is nil.
func (w *watch) heed(L *lua.LState, failure *host.Failure) {
	if failure == nil {
		return
	}
	// The advice is for the author of the policy. It stays out of the error, which may page somebody about a real outage.
	audienceOf(L).warn(warning{message: unread, at: host.Here(L)}, "")
	w.last = failure
	if at := host.Here(L); at != (host.Position{}) {
		w.last = fmt.Errorf("%v: %w", at, failure)
	}
	if w.report == nil {
		L.Error(&lua.LUserData{Value: failure, Metatable: lua.LNil}, 0)
	}
	w.report(w.last)
}
