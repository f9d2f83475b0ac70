package policy

import (
	"context"
	"sync"
	"time"

	"luavs/engine/model"
	"luavs/luaapi/modules/joblib"
)

// A handler for start or reload may be an endless loop, which cannot be told from a slow handler on which the next one
// depends. The next one therefore waits, but only for these times.
const (
	// idleSetUpPatience applies once the handler has called sleep or wait, as nearly all loops do.
	idleSetUpPatience = 3 * time.Second

	// setUpPatience leaves time for a call to reach its default timeout, and for a fall-back.
	setUpPatience = 10 * time.Second
)

// handleSetUp starts the handlers for start or reload in their order.
func (d *dispatcher) handleSetUp(ctx context.Context, handlers []*handler, e model.Event) {
	for i, h := range handlers {
		hasReturned := d.startSetUp(ctx, h, e)
		if !hasReturned && i+1 < len(handlers) {
			d.rt.Log().Info("set-up handler has not returned; starting the next one",
				"at", h.at.String(), "next", handlers[i+1].at.String(),
				"fix", "put steps that depend on each other into one handler")
		}
	}
}

// startSetUp starts a handler for start or reload, and returns when the next one may start.
func (d *dispatcher) startSetUp(ctx context.Context, h *handler, e model.Event) (hasReturned bool) {
	idled, done := make(chan struct{}), make(chan struct{})
	ctx = joblib.WithIdleWatcher(ctx, sync.OnceFunc(func() { close(idled) }))
	go func() {
		defer close(done)
		d.call(ctx, h, e)
	}()

	select {
	case <-done:
		return true
	case <-time.After(idleSetUpPatience):
	}
	select {
	case <-done:
		return true
	case <-idled:
	case <-time.After(setUpPatience - idleSetUpPatience):
	}
	return false
}
