package work

import (
	"context"

	"luavs/engine/model"
)

// A OneOff is a call of a handler for start, a VIP or a window. A reload ends the jobs, timers and tasks that it has
// begun, but does not repeat it, so their loss needs a warning.
type OneOff struct {
	// ID and Advice are those of the [model.WorkOrigin] of that warning.
	ID, Advice string

	// RunsAtStart is true if the next start of the daemon calls the handler again, so that a stop loses nothing.
	RunsAtStart bool
}

type oneOffKey struct{}

// WithOneOff returns the context for such a call. It ends the warning about the previous one now, because the handler
// may be an endless loop.
func (r *Registry) WithOneOff(ctx context.Context, call OneOff) context.Context {
	defer r.lock().unlock()
	if r.supervisor != nil && !r.isReplaced {
		r.supervisor.Succeeded(model.WorkOrigin{ID: call.ID})
	}
	return context.WithValue(ctx, oneOffKey{}, &call)
}

func oneOffOf(ctx context.Context) *OneOff {
	call, _ := ctx.Value(oneOffKey{}).(*OneOff)
	return call
}

// originOfLoss returns the origin under which work is reported if it ends now. Either argument may be nil.
func (r *Registry) originOfLoss(run *Run, call *OneOff) model.WorkOrigin {
	switch {
	case call != nil && !r.willRepeat(run, call):
		return model.WorkOrigin{ID: call.ID, NeedsWarning: true, Advice: call.Advice}
	case run != nil:
		return run.Origin
	}
	return model.WorkOrigin{}
}

func (r *Registry) willRepeat(run *Run, call *OneOff) bool {
	// The handlers of VIPs and windows are runs, and are called again unless they have returned.
	isUnfinishedRun := run != nil && r.items[run.first]
	awaitsStart := call.RunsAtStart && !r.isReplaced
	return isUnfinishedRun || awaitsStart
}
