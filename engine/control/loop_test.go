package control

import (
	"testing"
	"testing/synctest"
)

// A loop that waited for its background work during a panic would freeze, and the panic would never be printed.
func TestAPanicLeavesALoopAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := idleLoop(t.Context())
		l.tasks.Go(func() { <-l.ctx.Done() })
		go l.send(func() { panic("a bug") })
		defer func() {
			if got := recover(); got != "a bug" {
				t.Errorf("got the panic %v, want that of the loop", got)
			}
		}()

		l.run()
	})
}
