package engine

import (
	"context"
	"sync"

	"luavs/engine/model"
)

// maxBatch is how many messages the loop handles in one cycle.
const maxBatch = 1024

// A message is work for a loop from another goroutine: the result of background work, or a request.
type message func()

// inbox is how other goroutines reach a loop. They may use all fields but afterCycle.
type inbox struct {
	ctx      context.Context // ends with the loop
	messages chan message
	tasks    sync.WaitGroup // what the loop runs in the background

	afterCycle []func() // called at the end of the cycle
}

// takeWaiting handles the messages that wait, so that one cycle serves all of them.
func (b *inbox) takeWaiting() {
	for range maxBatch {
		select {
		case m := <-b.messages:
			m()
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

// doAfterCycle runs f in the loop after a cycle that acts on all earlier messages, and returns its
// result.
func (b *inbox) doAfterCycle(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	return b.await(ctx, done, func() {
		b.afterCycle = append(b.afterCycle, func() { done <- f() })
	})
}

// await sends the loop a message, and returns what is sent to done, or an error if the loop has
// ended.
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
