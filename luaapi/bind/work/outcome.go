package work

import (
	"context"
	"errors"
	"slices"

	"luavs/engine/model"
	"luavs/luaapi/lua/vm"
)

// The engine must know how the code has ended that took a server out; see [model.Run]. Each function is responsible for
// its own marks. When it returns they pass to its run, because another task or a timer may be about to end them.

// titleOf names a run in a warning, given its first function.
func titleOf(origin model.WorkOrigin, first model.Work) string {
	if first.Kind == "" {
		return origin.ID
	}
	return first.Title()
}

// outcomeOf returns the outcome for a function of the run.
func (run *Run) outcomeOf(w model.Work) *model.Run {
	if w.Kind == model.WorkRemedy {
		return model.NewRun(w.Title(), model.RunRepair, run.outcome)
	}
	return model.NewRun(run.outcome.Title, model.RunPlain, run.outcome)
}

// NoteResult notes the error of the function of a context, which may be nil. Call it before [Item.End].
func (r *Registry) NoteResult(ctx context.Context, err error) {
	run, function := runOf(ctx), model.RunOf(ctx)
	if err != nil && run == nil {
		noteSetback(ctx)
	}
	if err == nil || run == nil || function.Ended() != nil {
		return
	}
	defer r.lock().unlock()
	isFirst := function == run.first.outcome
	isCancelled := errors.Is(err, vm.ErrCanceled)
	if isCancelled && !isFirst {
		// The policy has cancelled its own task. Other cancellations are noted when they are requested.
		return
	}
	end := model.RunEnd{Failure: err.Error(), IsInterrupted: errors.Is(err, vm.ErrClosed)}
	if isCancelled {
		end.Failure = "it was cancelled"
	}
	function.End(end)
	if isFirst {
		run.outcome.End(end)
	} else if len(run.unhandled) < maxUnhandled {
		run.unhandled = append(run.unhandled, function)
	}
}

// maxUnhandled bounds the memory of a run whose tasks keep failing.
const maxUnhandled = 100

// NoteAwaited notes that the policy has received the result of a task, so that its error does not fail the run.
func (i *Item) NoteAwaited() {
	defer i.registry.lock().unlock()
	if i.run != nil {
		i.run.unhandled = slices.DeleteFunc(i.run.unhandled, func(failed *model.Run) bool { return failed == i.outcome })
	}
}

// abort notes that neither the function nor its run may finish.
func (i *Item) abort(why string) {
	if i.run != nil {
		end := model.RunEnd{Failure: why, IsInterrupted: true}
		i.outcome.End(end)
		i.run.outcome.End(end)
	}
}

// leaveRun ends the outcome of the function, and that of its run if this was the last. An earlier failure prevails.
func (i *Item) leaveRun() {
	if i.run == nil {
		return
	}
	i.outcome.End(model.RunEnd{})
	i.run.functions--
	switch {
	case i.run.functions > 0:
	case len(i.run.unhandled) > 0:
		i.run.outcome.End(*i.run.unhandled[0].Ended())
	default:
		i.run.outcome.End(model.RunEnd{})
	}
}
