package control

import (
	"context"
	"runtime"
	"sync"
	"time"

	"luavs/engine/model"
)

// maxBatch limits how many waiting messages the loop handles before a cycle, so that a stream of messages cannot
// postpone the cycle for ever.
const maxBatch = 1024

// A message is work for a loop from another goroutine: the result of background work, or a request.
type message func()

// An inbox is how other goroutines reach a loop.
type inbox struct {
	// ctx is cancelled when the loop stops.
	ctx context.Context
	// messages must be unbuffered, so that a message that was sent is one that the loop has received; see await.
	messages chan message
	// tasks tracks the goroutines that the loop has started.
	tasks sync.WaitGroup

	// afterCycle holds functions to call at the end of the cycle. Only the loop may use it.
	afterCycle []func()
}

// handleWaiting handles the messages that are already waiting, so that one cycle serves all of them.
func (b *inbox) handleWaiting() (count uint64) {
	for ; count < maxBatch; count++ {
		select {
		case handle := <-b.messages:
			handle()
		default:
			return count
		}
	}
	return count
}

// slowCycle is the duration from which a cycle should serve many messages. A cycle takes that long if it has to go
// through a pool of a thousand servers.
const slowCycle = time.Millisecond

// yieldIfSlow lets other goroutines run after a slow cycle, so that their messages are waiting for the next one.
//
// Go runs the receiver of a message ahead of other goroutines. If no other CPU is free, each first result of a check
// would therefore get a cycle of its own, and the checks that wait for the CPU would time out. The loop does not yield
// after a quick cycle, because it would then wait behind every busy policy.
func yieldIfSlow(cycle time.Duration) {
	if cycle >= slowCycle {
		runtime.Gosched()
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

// doBeforeCycle runs f in the loop, waits for the cycle that acts on what f has changed, and returns the result of f.
func (b *inbox) doBeforeCycle(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	return b.await(ctx, done, func() {
		err := f()
		b.afterCycle = append(b.afterCycle, func() { done <- err })
	})
}

// callBeforeCycle is like doBeforeCycle for a function that cannot fail.
func (b *inbox) callBeforeCycle(ctx context.Context, f func()) error {
	return b.doBeforeCycle(ctx, func() error {
		f()
		return nil
	})
}

// doAfterCycle waits for a cycle that acts on all earlier messages, then runs f in the loop and returns its result. Use
// it to read state that is up to date.
func (b *inbox) doAfterCycle(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	return b.await(ctx, done, func() {
		b.afterCycle = append(b.afterCycle, func() { done <- f() })
	})
}

// await sends the loop a message, and returns the error that the message sends to done. If the loop has stopped, its
// policy is no longer active, and await returns [model.ErrNotInForce].
//
// Once the loop has received the message, await waits even if ctx is cancelled, because the message may write to the
// caller's variables. That wait always ends: the loop handles each message that it receives and completes the following
// cycle, including cycleDone, before it checks whether to stop.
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
