package engine

import (
	"context"
	"time"

	"luavs/engine/model"
)

// activeConfig is the active config of a loop.
type activeConfig struct {
	ctx        context.Context // ends when another config becomes active
	cancel     context.CancelFunc
	generation int                    // counts configs; results for an earlier one are ignored
	since      time.Time              // when it became active
	restarted  string                 // see [model.Config]
	failures   func() []string        // see [model.Config]
	problems   func() []model.Problem // likewise
	console    model.Console          // likewise
	hints      []string               // see [successor]
	work       policyWork
	handle     *model.Handle
	control    *control // behind handle
}

// startGeneration cancels what runs for the active config. Its results are ignored.
func (l *loop) startGeneration() {
	l.config.cancel()
	l.config.ctx, l.config.cancel = context.WithCancel(l.ctx)
	l.monitors.Cancel(l.config.ctx)
	l.config.generation++
}

// setHandle makes h the only handle that reaches the loop; nil: none does.
func (l *loop) setHandle(h *model.Handle) {
	if l.config.handle != nil {
		l.config.handle.Connect(nil)
	}
	l.config.control = nil
	l.config.handle = h
	if h != nil {
		l.config.control = &control{l: l}
		h.Connect(l.config.control)
	}
}

// inBackground runs work that may block in a goroutine of its own, and then runs the function that
// it returns in the loop. The context of the work ends when the active config is replaced.
func (l *loop) inBackground(work func(ctx context.Context) (done func())) {
	ctx := l.config.ctx
	l.tasks.Go(func() { l.send(work(ctx)) })
}
