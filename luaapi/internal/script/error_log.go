package script

import (
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"luavs/checks"
	"luavs/engine/model"
	"luavs/luaapi/host"
	"luavs/luaapi/vm"
)

// An ErrorLog has the last error of each function of the policy. A function that keeps
// failing is logged once, and again when its error changes.
type ErrorLog struct {
	n    atomic.Int64 // the size of last: without errors, clear takes no lock
	mu   sync.Mutex
	last map[string]failure // by the name of the function
}

// A failure is the last error of a function.
type failure struct {
	text        string
	isInherited bool // it happened in an earlier version of the policy
}

// HasErrors reports whether any function failed when it last ran.
func (l *ErrorLog) HasErrors() bool { return l.n.Load() > 0 }

// isNew records a failure, and reports whether it differs from the last one.
func (l *ErrorLog) isNew(what, text string) bool {
	now := failure{text: text}
	before, known := l.swap(what, now)
	return !known || before != now
}

// swap records a failure, and returns the one before it.
func (l *ErrorLog) swap(what string, now failure) (before failure, known bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.last == nil {
		l.last = map[string]failure{}
	}
	before, known = l.last[what]
	l.last[what] = now
	l.n.Store(int64(len(l.last)))
	return before, known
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
	return failed
}

// Problems returns one for each function that failed when it last ran, about its name. KindOf names the problem for that.
func (l *ErrorLog) Problems(kindOf func(what string) model.ProblemName) (all []model.Problem) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, what := range slices.Sorted(maps.Keys(l.last)) {
		all = append(all, model.NewProblem(kindOf(what), what+" failed: "+checks.OneLine(l.last[what].text)).About(what))
	}
	return all
}

// LogResult logs how a function of the policy ended, if that has changed, and has the status show it
// until the function has worked. What names the function. Being stopped is not an error.
func (e *Env) LogResult(what func() string, err error) { e.LogResultIn(&e.Errors, what, err) }

// LogResultIn is LogResult for functions with an ErrorLog of their own.
func (e *Env) LogResultIn(last *ErrorLog, what func() string, err error) {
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
	if text := host.Clip(err.Error()); last.isNew(name, text) {
		e.Log().Error(text, append([]any{"in", name}, tracebackOf(err)...)...)
		if e.Failed != nil {
			e.Failed(name, err)
		}
	}
}

// wasStopped reports whether a function has ended through no fault of its own. That includes any error after the
// policy was replaced: its tasks run until it is closed a moment later, but most of their calls fail.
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
