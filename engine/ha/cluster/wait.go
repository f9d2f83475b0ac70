package cluster

import (
	"context"
	"time"
)

// patience is how long a caller waits for etcd or a peer before it continues without.
const patience = 2 * time.Second

// A signal wakes one goroutine, and never blocks.
type signal chan struct{}

func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}

func (g *Group) locked(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f()
}

// change calls f with the lock held, and then wakes the writer and the callers of [Group.await].
func (g *Group) change(f func()) {
	g.locked(func() {
		f()
		close(g.changed)
		g.changed = make(chan struct{})
	})
	g.toWrite.raise()
}

// await waits until a condition, which it calls with the lock held, is met. It reports false if ctx ends first.
func (g *Group) await(ctx context.Context, condition func() bool) bool {
	for {
		var isMet bool
		var changed <-chan struct{}
		g.locked(func() {
			isMet = condition()
			changed = g.changed
		})
		if isMet {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// awaitBriefly is like await, but gives up after [patience].
func (g *Group) awaitBriefly(ctx context.Context, condition func() bool) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	g.await(ctx, condition)
}

// pause waits for a duration. It returns early, and false, if ctx ends.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
