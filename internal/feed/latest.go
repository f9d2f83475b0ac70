package feed

import (
	"context"
	"sync"
)

// Latest holds the last value of a watch and the error that followed it, for any number of readers. The zero Latest is
// empty. It is safe for concurrent use.
type Latest[T any] struct {
	mu      sync.Mutex
	value   T
	err     error
	valueAt Version
	errAt   Version
	changed chan struct{} // closed by the next Publish; nil if nobody waits
}

// A Version says how much a reader has seen. The zero Version has seen nothing.
type Version uint64

// Publish sets the value or, if err is not nil, the error. It never waits for a reader.
func (l *Latest[T]) Publish(value T, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	next := max(l.valueAt, l.errAt) + 1
	if err == nil {
		l.value, l.valueAt = value, next
	} else {
		l.err, l.errAt = err, next
	}
	if l.changed != nil {
		close(l.changed)
		l.changed = nil
	}
}

// Next waits for a result that is newer than seen, and returns it with its version. An error never hides the value
// before it: that comes first. If ctx ends, Next returns seen and the cause.
func (l *Latest[T]) Next(ctx context.Context, seen Version) (T, Version, error) {
	var none T
	for {
		ended := context.Cause(ctx) // read first, so that all that was published before the end is returned
		l.mu.Lock()
		if l.changed == nil {
			l.changed = make(chan struct{})
		}
		value, valueAt, err, errAt, changed := l.value, l.valueAt, l.err, l.errAt, l.changed
		l.mu.Unlock()

		switch {
		case valueAt > seen:
			return value, valueAt, nil
		case errAt > seen:
			return none, errAt, err
		case ended != nil:
			return none, seen, ended
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}
