package feed

import (
	"sync"
	"time"
)

// An outlet passes on the results of a watch, and holds an error back while the watch restarts. Any goroutine may use it.
type outlet[T any] struct {
	publish func(T, error)

	mu           sync.Mutex
	hasDelivered bool
	held         *time.Timer // publishes the error that is held back; nil if there is none
}

// pass publishes a result in place of an error that is held back.
func (o *outlet[T]) pass(value T, err error) {
	o.mu.Lock()
	o.held = nil
	o.hasDelivered = o.hasDelivered || err == nil
	o.mu.Unlock()
	o.publish(value, err)
}

// takeDelivered reports whether a value has passed since the last call.
func (o *outlet[T]) takeDelivered() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	hasDelivered := o.hasDelivered
	o.hasDelivered = false
	return hasDelivered
}

// holdError publishes an error unless another result comes soon. A restarted watch may hang instead of failing.
func (o *outlet[T]) holdError(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	var timer *time.Timer
	timer = time.AfterFunc(restarts.Max, func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		if o.held == timer {
			var none T
			o.publish(none, err)
		}
	})
	o.held = timer
}

func (o *outlet[T]) dropError() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.held = nil
}
