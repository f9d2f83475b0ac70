package engine

import (
	"context"
	"sync"

	"luavs/engine/model"
)

// maxBatch limits how many waiting messages the loop handles before a cycle, so that they cannot starve it.
const maxBatch = 1024

// A message is work for a loop from another goroutine: the result of background work, or a request.
type message func()

// An inbox is how other goroutines reach a loop.
type inbox struct {
	// ctx is cancelled when the loop stops.
	ctx      context.Context
	messages chan message
	// tasks tracks the goroutines that the loop has started.
	tasks sync.WaitGroup

	// afterCycle holds functions to call at the end of the cycle. Only the loop may use it.
	afterCycle []func()
}

// handleWaiting handles the messages that are already waiting, so that one cycle serves all of them.
func (b *inbox) handleWaiting() {
	for range maxBatch {
		select {
		case handle := <-b.messages:
			handle()
		default:
			return
		}
	}
}

// cycleDone calls the functions that wait for the end of the cycle.
func (b *inbox) cycleDone() {
	waiting := b.afterCycle
	b.afterCycle = nil
	for _, f := range waiting {
		f()
	}
}

// send sends the loop a message, which is dropped if the loop has ended.
func (b *inbox) send(m message) {
	select {
	case b.messages <- m:
	case <-b.ctx.Done():
	}
}

// do runs f in the loop, and returns its result after the cycle that acts on what f changed.
func (b *inbox) do(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	return b.await(ctx, done, func() {
		err := f()
		b.afterCycle = append(b.afterCycle, func() { done <- err })
	})
}

// call is like do for a function that cannot fail.
func (b *inbox) call(ctx context.Context, f func()) error {
	return b.do(ctx, func() error {
		f()
		return nil
	})
}

// doAfterCycle runs f in the loop after a cycle that acts on all earlier messages, and returns its
// result.
func (b *inbox) doAfterCycle(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	return b.await(ctx, done, func() {
		b.afterCycle = append(b.afterCycle, func() { done <- f() })
	})
}

// await sends the loop a message, and returns the error that the message sends to done. Once the loop has accepted the
// message, await waits even if ctx is cancelled, because the message may write to the caller's variables.
func (b *inbox) await(ctx context.Context, done <-chan error, m message) error {
	select {
	case b.messages <- m:
	case <-b.ctx.Done():
		return model.ErrNotInForce
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return <-done
}
