package work

import (
	"context"

	"luavs/engine/model"
)

// A Caller is the call of an event handler to which a job, a timer or a task goes back.
type Caller struct {
	// Function identifies the handler. It must be comparable.
	Function any
	Event    model.EventKind
	VIP      string
}

type callerKey struct{}

// WithCaller returns the context for such a call.
func WithCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// CallerOf returns the call to which the work of a context goes back, or the zero Caller.
func CallerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

// Of returns the listed work to which a context belongs, as it is now.
func Of(ctx context.Context) (w model.Work, isListed bool) {
	item, isListed := ctx.Value(itemKey{}).(*Item)
	if !isListed {
		return model.Work{}, false
	}
	defer item.registry.lock().unlock()
	return item.work, true
}

// IsSetUp reports whether a context belongs to a handler of start or reload, or to one of its tasks and timers. Such
// code is repeated at each reload, so its actions may fail on purpose.
func IsSetUp(ctx context.Context) bool {
	return runOf(ctx) == nil && TopicOf(CallerOf(ctx).Event) == TopicSetUp
}

// HasWorkOf reports whether this version still has a job, a timer or a task of a matching call.
func (r *Registry) HasWorkOf(matches func(Caller) bool) bool {
	defer r.lock().unlock()
	for i := range r.items {
		if i.isListed() && i.work.Kind != model.WorkHandler && matches(i.caller) {
			return true
		}
	}
	for s := range r.schedules {
		if matches(s.creator.caller) {
			return true
		}
	}
	return false
}
