package vm

import (
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/clock/pausable"
)

func TestTasksComputeOnAllCoresAndTheRestWaitWithAPausedClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := New(Options{})
		clocks := make([]pausable.Clock, runtime.GOMAXPROCS(0)+1)
		var running sync.WaitGroup
		for i := range clocks {
			running.Go(func() {
				v.Do(pausable.With(t.Context(), &clocks[i]), func(L *lua.LState) error {
					Compute(L, func() { time.Sleep(time.Minute) })
					return nil
				})
			})
		}

		time.Sleep(time.Second)
		if got := v.Backlog(); got != time.Second {
			t.Errorf("the backlog is %v, want 1s", got)
		}

		running.Wait()
		var waited time.Duration
		for i := range clocks {
			waited += clocks[i].Waited()
		}
		if waited != time.Minute {
			t.Errorf("the tasks have waited for %v, want one of them to wait for a minute", waited)
		}
	})
}
