package control

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

func TestFlushAtEndDeletesOnlyOwnedServices(t *testing.T) {
	const foreign = "9 rr: 9=1d"
	tests := []struct {
		name        string
		hasStuckJob bool
	}{
		{name: "the loop stops immediately"},
		{name: "a job ignores the cancellation", hasStuckJob: true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				kernel := ipvs.NewMemory()
				ipvstest.MustApply(t, kernel, plan.Plan(nil, ipvstest.Table(foreign)))
				e := New(Options{Kernel: kernel, Log: discardLog, FlushAtEnd: true})
				stop := startEngine(t, e)

				config := farm(passes)
				unblock := make(chan struct{})
				defer close(unblock)
				if tt.hasStuckJob {
					block := func(context.Context) { <-unblock }
					config.Jobs = []model.Job{{Name: "stuck", Schedule: schedule.Every(time.Second), Run: block}}
				}
				mustLoad(t, e, config)
				advance(5 * time.Second)
				expectTable(t, kernel, "1 wrr: 1=1 2=3\n"+foreign)

				// Run waits for a stuck job, but it must flush the table before that.
				go stop()
				synctest.Wait()

				expectTable(t, kernel, foreign)
			})
		})
	}
}

// stuckKernel is a kernel whose Table method blocks from the time that isStuck is set until unblock is closed.
type stuckKernel struct {
	*ipvs.Memory
	isStuck atomic.Bool
	unblock chan struct{}
}

func (k *stuckKernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	if k.isStuck.Load() {
		<-k.unblock
	}
	return k.Memory.Table(keys...)
}

// Pass returns when each loop has completed a cycle. The daemon uses it to show systemd's watchdog that it is alive.
func TestPassWaitsForALoopThatHangs(t *testing.T) {
	kernel := &stuckKernel{Memory: ipvs.NewMemory()}
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		kernel.unblock = make(chan struct{})
		mustLoad(t, e, farm(passes))
		synctest.Wait()
		must(t, e.Pass(t.Context()))

		// The loop gets stuck when it reads the table for its next resync.
		kernel.isStuck.Store(true)
		time.Sleep(plan.ResyncEvery + time.Second)
		returned := make(chan error, 1)
		go func() { returned <- e.Pass(t.Context()) }()
		advance(time.Minute)
		if len(returned) > 0 {
			t.Error("Pass has returned although the loop hangs, want it to wait")
		}

		close(kernel.unblock)
		must(t, <-returned)
	})
}

func TestAStoppedEngineReturnsErrStopped(t *testing.T) {
	e := New(Options{Kernel: ipvs.NewMemory(), Log: discardLog})
	stop := startEngine(t, e)
	stop()

	_, statusErr := e.Status(t.Context())
	errs := map[string]error{
		"Status": statusErr,
		"Load":   e.Load(t.Context(), farm(passes)),
		"Pass":   e.Pass(t.Context()),
	}

	for method, err := range errs {
		if !errors.Is(err, request.ErrStopped) {
			t.Errorf("%s: got %v, want ErrStopped", method, err)
		}
	}
}

func TestRunReturnsAlthoughProbesHang(t *testing.T) {
	hangs := check.Func(func(ctx context.Context, _ check.Target) check.Result {
		<-ctx.Done()
		return check.Result{}
	})
	synctest.Test(t, func(t *testing.T) {
		e := New(Options{Kernel: ipvs.NewMemory(), Log: discardLog})
		stop := startEngine(t, e)
		mustLoad(t, e, farm(hangs))
		time.Sleep(2500 * time.Millisecond)

		// stop checks the result of Run, and synctest fails the test if a probe is still blocked afterwards.
		stop()
	})
}
