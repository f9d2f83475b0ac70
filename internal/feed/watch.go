// Package feed runs functions that watch something outside, such as a registry, and passes their values to readers.
//
// A failed function is restarted with backoff and jitter. It never waits for a reader: a slow reader gets only the
// latest value. Whatever retries can use its [Backoff].
//
// An error never hides the value before it from a reader.
package feed

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"
)

// restarts spaces out the restarts of a watch. Jitter takes up to half of each delay away, so that directors do not
// all return to a registry at the same moment.
var restarts = Backoff{First: 500 * time.Millisecond, Max: 10 * time.Second}

// minLife is how long a restarted watch must last to have worked. One that can read a value, but may not watch it, ends
// sooner.
const minLife = 2 * time.Second

// A Watch publishes the complete value at its start and after each change, until it fails or ctx ends. Publishing an
// error reports a problem that needs no restart. A published value must not be changed afterwards.
type Watch[T any] func(ctx context.Context, publish func(T, error)) error

// A Bug is an error in the code of a watch. It is reported even if the restart works.
type Bug struct{ Err error }

func (b Bug) Error() string { return b.Err.Error() }
func (b Bug) Unwrap() error { return b.Err }

// Run runs a watch until ctx ends, and restarts it whenever it returns. It passes on all that the watch publishes, and
// the errors that it returns. If a watch breaks after it has delivered a value, as when a proxy cuts its connection,
// that is an error only if the restart fails too.
func Run[T any](ctx context.Context, watch Watch[T], publish func(T, error)) {
	out := &outlet[T]{publish: publish}
	defer out.dropError()
	var followsError bool
	for attempts := 1; ; attempts++ {
		began := time.Now()
		err := runOnce(ctx, watch, out.pass)
		if ctx.Err() != nil {
			return
		}
		lasted := time.Since(began)
		failsAgainAtOnce := followsError && lasted < minLife
		hasDelivered := out.takeDelivered()
		_, isBug := errors.AsType[Bug](err)
		followsError = err != nil
		switch {
		case err != nil && hasDelivered && !failsAgainAtOnce && !isBug:
			out.holdError(err)
			attempts = 1
		case err != nil:
			var none T
			out.pass(none, err)
		}
		if lasted > restarts.Max {
			attempts = 1
		}
		delay := restarts.Delay(attempts)
		select {
		case <-ctx.Done():
			return
		case <-time.After(delay - rand.N(delay/2)):
		}
	}
}

// runOnce runs a watch. If it panics, that is its error.
func runOnce[T any](ctx context.Context, watch Watch[T], publish func(T, error)) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = Bug{fmt.Errorf("the watch panicked: %v", p)}
		}
	}()
	return watch(ctx, publish)
}

// First runs a watch until it has published once, and returns that result.
func First[T any](ctx context.Context, watch Watch[T]) (value T, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var once sync.Once
	ended := runOnce(ctx, watch, func(published T, problem error) {
		once.Do(func() { value, err = published, problem })
		cancel()
	})
	once.Do(func() {
		err = ended
		if err == nil {
			err = errors.New("the watch returned without publishing anything")
		}
	})
	return value, err
}
