package work

import (
	"context"
	"sync"

	"luavs/engine/model"
)

// A trail is what a job or a handler has done so far, together with the other functions of its run. It decides whether
// a failure is repeated, and whether a success ends with a decision.
type trail struct {
	hasEffect, hasFailed bool

	// written is [Writes.Changed].
	written map[string]bool

	// programs counts those that are still running, although nothing waits for them any more.
	programs sync.WaitGroup
}

// Writes are those of a job or a handler that has succeeded.
type Writes struct {
	// Changed has the name of each stored value that was written. It is false if the value was the same before.
	Changed map[string]bool

	// Event is that of the handler, or empty.
	Event model.EventKind

	// IsOfEachDirector is true for a job without once.
	IsOfEachDirector bool
}

// maxWritten bounds the memory of a run that never ends.
const maxWritten = 100_000

func (t *trail) noteWrite(name string, isChange bool) {
	if t.written == nil {
		t.written = map[string]bool{}
	}
	if len(t.written) < maxWritten {
		t.written[name] = t.written[name] || isChange
	}
}

// noteInTrail changes the trail of a context, which the first function of its run keeps. It ignores unlisted work outside
// a run.
func noteInTrail(ctx context.Context, change func(*trail)) {
	first, _ := ctx.Value(itemKey{}).(*Item)
	if run := runOf(ctx); run != nil {
		first = run.first
	}
	if first != nil {
		defer first.registry.lock().unlock()
		change(&first.trail)
	}
}

// NoteEffect notes that the work of a context has sent a note, or that one of its actions has succeeded or may have.
func NoteEffect(ctx context.Context) { noteInTrail(ctx, func(t *trail) { t.hasEffect = true }) }

// HasEffect reports whether [NoteEffect] was called for the run that an item has begun.
func (i *Item) HasEffect() bool {
	defer i.registry.lock().unlock()
	return i.trail.hasEffect
}

func noteSetback(ctx context.Context) { noteInTrail(ctx, func(t *trail) { t.hasFailed = true }) }

// LeaveProgram notes that the work of a context has stopped waiting for a program. Whether that work has succeeded stays
// open until end is called.
func LeaveProgram(ctx context.Context) (end func(failure error)) {
	noteInTrail(ctx, func(t *trail) { t.programs.Add(1) })
	return func(failure error) {
		if failure != nil {
			noteSetback(ctx)
		}
		noteInTrail(ctx, func(t *trail) { t.programs.Done() })
	}
}

// reportWrites calls [Registry.Wrote] if the item that has just ended was the last function of a job or a handler, and
// nothing has failed.
func (i *Item) reportWrites() {
	first, isComplete := i, i.work.Kind == model.WorkHandler || i.work.Kind == model.WorkAfter
	if i.run != nil {
		first = i.run.first
		isComplete = first != nil && i.run.functions == 0 && i.run.outcome.Ended().Failure == ""
	}
	if !isComplete || len(first.trail.written) == 0 {
		return
	}
	writes := Writes{Changed: first.trail.written}
	writes.IsOfEachDirector = first.work.Kind == model.WorkJob && i.run != nil && i.run.OnceJob == ""
	if !first.work.Origin.IsJob {
		writes.Event = first.caller.Event
	}
	go func() {
		first.trail.programs.Wait()
		o := i.registry.lock()
		active, hasFailed := o.active(), first.trail.hasFailed
		o.unlock()
		if !hasFailed && active.Wrote != nil {
			active.Wrote(writes)
		}
	}()
}
