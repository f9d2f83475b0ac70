package hosttest

import (
	"context"
	"sync"
	"testing"
)

// StartDaemon runs a simulated daemon in the background, and fails the test if it exits by itself. The result stops the
// daemon and waits for it.
func StartDaemon(t *testing.T, run func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		err := run(ctx)
		if ctx.Err() == nil {
			t.Errorf("the daemon has exited: %v", err)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}
