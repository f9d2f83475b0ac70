package callback

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/lua/vm"
)

// An ErrorLog has the last error of each function of the policy. A function that keeps
// failing is logged once, and again when its error changes.
type ErrorLog struct {
	n    atomic.Int64 // the size of last: without errors, clear takes no lock
	mu   sync.Mutex
	last map[string]failure // by the name of the function

	// saveTo is nil unless the errors of handlers are saved, and saved has what was last written there.
	saveTo *SavedErrors
	saved  []savedError
}

// A failure is the last error of a function.
type failure struct {
	text string

	// problem is the kind of problem as which the status lists the error.
	problem problem.Name

	// isInherited is true if the error happened in an earlier version of the policy.
	isInherited bool
}

// HasErrors reports whether any function failed when it last ran.
func (l *ErrorLog) HasErrors() bool { return l.n.Load() > 0 }

// record remembers a failure, and reports whether it differs from the last one.
func (l *ErrorLog) record(what string, now failure) (isNew bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.last == nil {
		l.last = map[string]failure{}
	}
	before, known := l.last[what]
	l.last[what] = now
	l.n.Store(int64(len(l.last)))
	isNew = !known || before != now
	if isNew {
		l.saveIfChanged()
	}
	return isNew
}

// clear records a success, and reports whether the run before it had failed.
func (l *ErrorLog) clear(what func() string) bool {
	if !l.HasErrors() {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	name := what()
	_, failed := l.last[name]
	delete(l.last, name)
	l.n.Store(int64(len(l.last)))
	if failed {
		l.saveIfChanged()
	}
	return failed
}

// Dismiss forgets the error behind one of [ErrorLog.Problems], and reports whether there was one.
func (l *ErrorLog) Dismiss(p problem.Problem) bool {
	return l.clear(func() string { return p.Part })
}

// Problems returns a problem for each function that failed when it last ran, sorted by the name of the function.
func (l *ErrorLog) Problems() []problem.Problem {
	l.mu.Lock()
	defer l.mu.Unlock()

	var problems []problem.Problem
	for _, what := range slices.Sorted(maps.Keys(l.last)) {
		f := l.last[what]
		problem := problem.New(f.problem, what+" failed: "+textfmt.OneLine(f.text))
		problems = append(problems, problem.About(what))
	}
	return problems
}

// LogResult logs how a function of the policy ended, if that has changed, and has the status show it
// until the function has worked. What names the function. Being stopped is not an error.
func (e *Env) LogResult(what func() string, err error) { e.LogResultIn(&e.Errors, what, err) }

// LogRunResult is LogResult for a function that may be part of a run, and so may end after a reload. A function
// that has dropped a failure does not count as having worked.
func (e *Env) LogRunResult(ctx context.Context, what func() string, err error) {
	e.Work.NoteResult(ctx, err)
	e.LogInRun(ctx, what, cmp.Or(err, misuse.LastDropped(ctx)))
}

// ReportDropped returns the context for a handler, which continues after a failure that it has dropped.
func (e *Env) ReportDropped(ctx context.Context, what func() string) context.Context {
	return misuse.ReportDropped(ctx, misuse.ResultsIgnored, func(err error) { e.LogInRun(ctx, what, err) })
}

// LogInRun is LogRunResult without the end of the function.
func (e *Env) LogInRun(ctx context.Context, what func() string, err error) {
	e.LogResult(what, err)
	if err == nil {
		e.Work.NoteSuccess(ctx)
	} else if !e.wasStopped(err) {
		e.Work.NoteFailure(ctx, what()+" failed in an old version of the policy: "+textfmt.OneLine(err.Error()))
	}
}

// LogResultAs is like LogResult, but the status lists an error as the given kind of problem instead of
// [problem.FunctionFailed].
func (e *Env) LogResultAs(problem problem.Name, what func() string, err error) {
	e.logResult(&e.Errors, problem, what, err)
}

// LogResultIn is LogResult for functions with an ErrorLog of their own.
func (e *Env) LogResultIn(last *ErrorLog, what func() string, err error) {
	e.logResult(last, problem.FunctionFailed, what, err)
}

func (e *Env) logResult(last *ErrorLog, problem problem.Name, what func() string, err error) {
	if err == nil {
		if last.clear(what) {
			e.Log().Info("recovered", "in", what())
		}
		return
	}
	name := what()
	if e.wasStopped(err) {
		e.Log().Debug("stopped", "in", name)
		return
	}

	text := host.Clip(err.Error())
	isNew := last.record(name, failure{text: text, problem: problem})
	if isNew {
		e.Log().Error(text, append([]any{"in", name}, tracebackOf(err)...)...)
		if e.Failed != nil {
			e.Failed(problem, name, err)
		}
	}
}

// wasStopped reports whether a function has ended through no fault of its own. That includes any error after the
// policy was disconnected: its tasks run until it is closed a moment later, but most of their calls fail.
func (e *Env) wasStopped(err error) bool {
	return errors.Is(err, vm.ErrClosed) || errors.Is(err, vm.ErrCanceled) || e.Handle.Over()
}

// tracebackOf returns the traceback of a Lua error as an attribute. One of a single call says no more
// than the error itself, and is left out.
func tracebackOf(err error) []any {
	var e *vm.Error
	if !errors.As(err, &e) || len(e.Traceback) < 2 {
		return nil
	}
	return []any{"traceback", e.Traceback}
}
