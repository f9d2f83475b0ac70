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

	// servers are those for which a handler has failed, and not succeeded since. Copies of the failure share the slice.
	servers []string
}

// These limit the servers of one failure, and those that its problem names.
const (
	maxServers      = 100
	maxNamedServers = 3
)

type serverKey struct{}

// ForServer returns the context for a call of a handler whose failure lasts until it succeeds for the same server.
func ForServer(ctx context.Context, server string) context.Context {
	return context.WithValue(ctx, serverKey{}, server)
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
	servers := slices.Compact(slices.Sorted(slices.Values(slices.Concat(before.servers, now.servers))))
	now.servers = servers[:min(len(servers), maxServers)]
	l.last[what] = now
	l.n.Store(int64(len(l.last)))
	isNew = !known || before.text != now.text || before.problem != now.problem || before.isInherited != now.isInherited
	if isNew || len(now.servers) > 0 {
		l.saveIfChanged()
	}
	return isNew
}

// clear records a success for some servers, and reports whether that has ended a failure.
func (l *ErrorLog) clear(what func() string, isCleared func(server string) bool) bool {
	if !l.HasErrors() {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	name := what()
	f, failed := l.last[name]
	if !failed {
		return false
	}
	f.servers = slices.DeleteFunc(slices.Clone(f.servers), isCleared)
	l.last[name] = f
	if len(f.servers) == 0 {
		delete(l.last, name)
	}
	l.n.Store(int64(len(l.last)))
	l.saveIfChanged()
	return len(f.servers) == 0
}

// Dismiss forgets the error behind one of [ErrorLog.Problems], and reports whether there was one.
func (l *ErrorLog) Dismiss(p problem.Problem) bool {
	return l.clear(func() string { return p.Part }, func(string) bool { return true })
}

// Problems returns a problem for each function that failed when it last ran, sorted by the name of the function.
func (l *ErrorLog) Problems() []problem.Problem {
	l.mu.Lock()
	defer l.mu.Unlock()

	var problems []problem.Problem
	for _, what := range slices.Sorted(maps.Keys(l.last)) {
		f := l.last[what]
		evidence := what + " failed: " + textfmt.OneLine(f.text)
		if len(f.servers) > 0 {
			evidence += " (for " + textfmt.ShortList(f.servers, maxNamedServers, ", ") + ")"
		}
		problems = append(problems, problem.New(f.problem, evidence).About(what))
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
	server, _ := ctx.Value(serverKey{}).(string)
	e.logResult(&e.Errors, problem.FunctionFailed, what, server, err)
	if err == nil {
		e.Work.NoteSuccess(ctx)
	} else if !e.wasStopped(err) {
		e.Work.NoteFailure(ctx, what()+" failed in an old version of the policy: "+textfmt.OneLine(err.Error()))
	}
}

// LogResultAs is like LogResult, but the status lists an error as the given kind of problem instead of
// [problem.FunctionFailed].
func (e *Env) LogResultAs(problem problem.Name, what func() string, err error) {
	e.logResult(&e.Errors, problem, what, "", err)
}

// LogResultIn is LogResult for functions with an ErrorLog of their own.
func (e *Env) LogResultIn(last *ErrorLog, what func() string, err error) {
	e.logResult(last, problem.FunctionFailed, what, "", err)
}

// logResult gets the server of [ForServer], or "".
func (e *Env) logResult(last *ErrorLog, problem problem.Name, what func() string, server string, err error) {
	if err == nil {
		if last.clear(what, func(other string) bool { return other == server }) {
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
	now := failure{text: text, problem: problem}
	if server != "" {
		now.servers = []string{server}
	}
	isNew := last.record(name, now)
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
