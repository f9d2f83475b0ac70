package work

import (
	"context"
	"slices"
	"time"

	"luavs/engine/model"
)

// A Run is one call of a job, a handler or a remedy, together with the tasks and timers that it starts.
type Run struct {
	Origin model.WorkOrigin

	// IsReserved is true if the run was due before any reload; see [Registry.Reserve]. No other run may begin in a
	// version that has been replaced.
	IsReserved bool

	// Timeout is that of a job which is cancelled after a time, or zero.
	Timeout time.Duration

	// ProgramTimeout is the default time limit of the run's programs, if that is more than other calls get.
	ProgramTimeout time.Duration

	// OnceJob is as in [model.Run].
	OnceJob string

	// Key is set if later versions must not overlap the run. Jobs and events need none, because the record of a job and
	// the lane of an event outlive the version.
	Key Key

	// first is the function with which the run has begun.
	first *Item
	// isStuck is set by [WatchProgram].
	isStuck bool
	// rolls counts those that the run is in.
	rolls int
	// functions counts those that are running or pending.
	functions int
	// outcome is nil for a run that is only reserved or queued.
	outcome *model.Run
	// unhandled has the outcomes of the failed tasks and timers that nobody has waited for.
	unhandled []*model.Run
	// output is set by [NoteOutput].
	output string
}

// A Key identifies a run to later versions of the policy.
type Key struct {
	Kind KeyKind

	// Of is the window, the watched file or the remedy, and Part is its handler or its server.
	Of, Part string

	// FileState is the state of the watched file for which the run has begun.
	FileState string
}

// A KeyKind says what a [Key] names.
type KeyKind int

// The kinds of keys.
const (
	WindowKey KeyKind = iota + 1
	FileKey
	RemedyKey
)

// runKey is the context key of the run that a task belongs to.
type runKey struct{}

func runOf(ctx context.Context) *Run {
	run, _ := ctx.Value(runKey{}).(*Run)
	return run
}

// rollProgramTimeout is the most that a program of a roll gets by default, because a server is out meanwhile.
const rollProgramTimeout = time.Hour

// ProgramTimeout returns [Run.ProgramTimeout], which a roll may shorten, or 0 outside a run.
func ProgramTimeout(ctx context.Context) time.Duration {
	run := runOf(ctx)
	if run == nil {
		return 0
	}
	defer run.first.registry.lock().unlock()
	if run.rolls > 0 && run.Timeout == 0 {
		return min(run.ProgramTimeout, rollProgramTimeout)
	}
	return run.ProgramTimeout
}

// IsHandler reports whether a context is that of a handler itself, outside set-up code and rolls. Those, and the tasks
// of a handler, may run programs in a loop or depend on their end.
func IsHandler(ctx context.Context) bool {
	run := runOf(ctx)
	if run == nil {
		return false
	}
	defer run.first.registry.lock().unlock()
	return ctx.Value(itemKey{}) == run.first && run.first.work.Kind == model.WorkHandler && run.rolls == 0
}

// NoteTimeout is [model.Run.NoteTimeout] for the run of a context. It does nothing outside a run.
func NoteTimeout(ctx context.Context, d time.Duration) {
	if run := runOf(ctx); run != nil {
		run.outcome.NoteTimeout(d)
	}
}

// NoteOutput notes what a failed program of a run has written. It does nothing outside a run.
func NoteOutput(ctx context.Context, output string) {
	if run := runOf(ctx); run != nil {
		defer run.first.registry.lock().unlock()
		run.output = output
	}
}

// Output returns what [NoteOutput] has last noted for the run of an item.
func (i *Item) Output() string {
	defer i.registry.lock().unlock()
	if i.run == nil {
		return ""
	}
	return i.run.output
}

// JobRunOf returns the run of a job to which a context belongs, or nil.
func JobRunOf(ctx context.Context) *Run {
	if run := runOf(ctx); run != nil && run.Origin.IsJob {
		return run
	}
	return nil
}

// Returned returns a channel that is closed when the first function of the run has ended.
func (run *Run) Returned() <-chan struct{} { return run.first.ended }

// Begin is [Registry.Start] for the first function of a run. The engine cancels its contexts at a reload, so the run
// follows parent only until then.
func (r *Registry) Begin(parent context.Context, run Run, w model.Work) (context.Context, *Item) {
	defer r.lock().unlock()
	if r.isReplaced && !run.IsReserved {
		return r.start(parent, w)
	}
	run.outcome = model.NewRun(titleOf(run.Origin, w), model.RunPlain, nil)
	run.outcome.OnceJob = run.OnceJob
	run.outcome.IsJob = run.Origin.IsJob
	run.outcome.NoteTimeout(run.Timeout)
	ctx, item := r.start(context.WithValue(context.WithoutCancel(parent), runKey{}, &run), w)
	run.first = item
	if parent.Done() != nil {
		stopFollowing := context.AfterFunc(parent, func() {
			if !r.IsReplaced() {
				item.cancel(context.Cause(parent))
			}
		})
		context.AfterFunc(ctx, func() { stopFollowing() })
	}
	return ctx, item
}

// Reserve implements [model.LastingWork].
func (r *Registry) Reserve() (release func()) {
	defer r.lock().unlock()
	reservation := r.add(&Item{run: &Run{}})
	return func() { reservation.End() }
}

// A Parent is what a task or a timer inherits from the function that has started it.
type Parent struct {
	run     *Run
	oneOff  *OneOff
	caller  Caller
	mandate Mandate

	isOfPolicyFunction bool
}

// ParentOf returns the work of a context as a parent.
func ParentOf(ctx context.Context) Parent {
	return Parent{
		run: runOf(ctx), oneOff: oneOffOf(ctx), caller: CallerOf(ctx), mandate: MandateOf(ctx),
		isOfPolicyFunction: IsOfPolicyFunction(ctx),
	}
}

// IsInRun reports whether the parent is part of a [Run].
func (p Parent) IsInRun() bool { return p.run != nil }

// PassOn returns a context whose work continues that of the parent.
func (p Parent) PassOn(ctx context.Context) context.Context {
	ctx = context.WithValue(ctx, oneOffKey{}, p.oneOff)
	ctx = WithCaller(ctx, p.caller)
	if p.isOfPolicyFunction {
		ctx = WithinPolicyFunction(ctx)
	}
	return context.WithValue(WithMandate(ctx, p.mandate), runKey{}, p.run)
}

// oldRuns returns the first functions of the runs in earlier versions whose keys match, unless they have returned.
func (r *Registry) oldRuns(matches func(Key) bool) (found []*Item) {
	o := r.lock()
	defer o.unlock()
	position := max(0, slices.Index(o.versions, r))
	for _, old := range o.versions[:position] {
		for i := range old.items {
			if i.run != nil && i.run.first == i && matches(i.run.Key) {
				found = append(found, i)
			}
		}
	}
	return found
}

// HasWorkOfJob reports whether a function, a task or a timer of a job with once has yet to end, in any version.
func (r *Registry) HasWorkOfJob(onceJob string) bool {
	o := r.lock()
	defer o.unlock()
	for _, version := range o.versions {
		for i := range version.items {
			if i.run != nil && i.run.OnceJob == onceJob {
				return true
			}
		}
	}
	return false
}

// OldKeys returns the keys of one kind that runs of earlier versions have.
func (r *Registry) OldKeys(kind KeyKind) (keys []Key) {
	for _, i := range r.oldRuns(func(k Key) bool { return k.Kind == kind }) {
		keys = append(keys, i.run.Key)
	}
	return keys
}

// AwaitOld waits for the runs of earlier versions that have a key. One that differs only in its Part is outdated, as
// leave outdates enter, and is cancelled first. AwaitOld fails only if ctx is cancelled.
func (r *Registry) AwaitOld(ctx context.Context, key Key) error {
	old := r.oldRuns(func(k Key) bool { return k.Kind == key.Kind && k.Of == key.Of })
	for _, i := range old {
		if i.run.Key.Part != key.Part {
			i.cancel(model.ErrWindowChanged)
		}
	}
	return awaitAll(ctx, old)
}

// NoteFailure notes an error in the run of a context, and reports it if its version has been replaced. The status shows
// only the errors of the active version by itself.
func (r *Registry) NoteFailure(ctx context.Context, evidence string) {
	noteSetback(ctx)
	defer r.lock().unlock()
	if run := runOf(ctx); run != nil && r.isReplaced {
		r.supervisor.Failed(run.Origin, evidence)
	}
}

// NoteSuccess reports that the handler or the remedy of a context has succeeded, which ends a warning about its
// previous run.
func (r *Registry) NoteSuccess(ctx context.Context) {
	defer r.lock().unlock()
	run := runOf(ctx)
	isActive := r.supervisor != nil && !r.isReplaced
	if run != nil && isActive && !run.Origin.IsJob {
		r.supervisor.Succeeded(run.Origin)
	}
}
