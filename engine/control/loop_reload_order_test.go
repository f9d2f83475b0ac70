package control

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// largeFarm returns a config with more services than one cycle logs changes for. Each has nine servers, of which the
// first has the given weight.
func largeFarm(weightOfServer1 int) config.Config {
	check := farmCheck(passes)
	check.Shared = true
	config := sharingFarm(2*plan.MaxLogged, 9, check)
	for _, s := range config.Services {
		s.Servers[0].Destination.Weight = weightOfServer1
	}
	return config
}

// laggingKernel takes a millisecond for each change.
type laggingKernel struct{ *ipvs.Memory }

func (k laggingKernel) Apply(changes []ipvs.Change) []error {
	time.Sleep(time.Duration(len(changes)) * time.Millisecond)
	return k.Memory.Apply(changes)
}

func TestACommandWaitsForAReloadThatIsUnderWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log servertest.LogText
		kernel := laggingKernel{ipvs.NewMemory()}
		e := New(Options{Kernel: kernel, Log: slog.New(slog.NewTextHandler(&log, nil))})
		startEngine(t, e)
		mustLoad(t, e, largeFarm(1))
		time.Sleep(time.Minute)
		log.Take()

		// The reload blocks in the kernel, and the command concerns the last service that it changes.
		next := largeFarm(2)
		last := next.Services[len(next.Services)-1]
		reloaded := make(chan error, 1)
		go func() { reloaded <- e.Load(t.Context(), next) }()
		synctest.Wait()
		mustCommand(t, e, request.Command{Do: request.DoWeight, Service: last.Name, Server: ipvstest.RIP(2).String(), Weight: new(7)})
		synctest.Wait()

		if len(reloaded) == 0 {
			t.Error("the command has returned before the reload, want it to wait")
		}
		must(t, <-reloaded)
		if got := destinationsOf(t, kernel, last.Spec.ServiceKey); !strings.HasPrefix(got, "1=2 2=7") {
			t.Errorf("the kernel has %s, want the weights of both the reload and the command", got)
		}

		// The reload logs its first changes and a summary of the rest, and the command logs one more line.
		const wantLines = plan.MaxLogged + 2
		if got := strings.Count(log.String(), "kernel updated"); got != wantLines {
			t.Errorf("got %d lines about the kernel, want %d", got, wantLines)
		}
	})
}

// A reload cancels the runs of checks and repeats them, but a cancelled program may take a while to exit.
func TestAReloadDoesNotRepeatARunBeforeTheCancelledOneHasReturned(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		var running, peak atomic.Int32
		slowToExit := check.Func(func(ctx context.Context, _ check.Target) check.Result {
			concurrent := running.Add(1)
			defer running.Add(-1)
			peak.Store(max(peak.Load(), concurrent))

			<-ctx.Done()
			time.Sleep(time.Second)
			return check.Result{Outcome: check.Fail, Cause: check.Timeout}
		})

		for range 10 {
			mustLoad(t, e, sharingFarm(1, 1, farmCheck(slowToExit)))
			time.Sleep(700 * time.Millisecond)
		}

		if got := peak.Load(); got != 1 {
			t.Errorf("got up to %d concurrent runs of the check, want 1", got)
		}
	})
}

func TestFrequentReloadsDoNotHideAFrozenServer(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		var started, running atomic.Int32
		frozen := farmCheck(check.Func(func(ctx context.Context, _ check.Target) check.Result {
			started.Add(1)
			running.Add(1)
			defer running.Add(-1)
			<-ctx.Done()
			return check.Result{Outcome: check.Fail, Cause: check.Timeout}
		}))
		frozen.BuiltIn, frozen.Timeout = true, 5*time.Second

		for range 5 {
			mustLoad(t, e, sharingFarm(1, 1, frozen))
			advance(4 * time.Second)
		}

		srv := firstServiceStatus(t, e).Servers[0]
		if srv.State != model.StateDown {
			t.Errorf("the server is %v after %d runs, want down", srv.State, started.Load())
		}

		for running.Load() == 0 {
			advance(100 * time.Millisecond)
		}
		other := farmCheck(passes)
		other.ID = "other"
		mustLoad(t, e, sharingFarm(1, 1, other))
		advance(0)
		if running.Load() != 0 {
			t.Error("a check that is no longer declared still runs, want it cancelled")
		}
	})
}

func TestANewTimeoutReplacesTheRunInProgress(t *testing.T) {
	for name, tt := range map[string]struct {
		before, after time.Duration
		want          model.State
	}{
		"lowered": {time.Minute, 2 * time.Second, model.StateDown},
		"raised":  {6 * time.Second, 20 * time.Second, model.StateUp},
	} {
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			var isSlow atomic.Bool
			check := farmCheck(check.Func(func(ctx context.Context, _ check.Target) check.Result {
				if isSlow.Load() {
					<-ctx.Done()
					return check.Result{Outcome: check.Fail, Cause: check.Timeout}
				}
				return check.Result{Outcome: check.Pass}
			}))
			check.BuiltIn, check.Timeout = true, tt.before
			mustLoad(t, e, sharingFarm(1, 1, check))
			advance(10 * time.Second)
			isSlow.Store(true)
			advance(3 * time.Second)

			check.Timeout = tt.after
			mustLoad(t, e, sharingFarm(1, 1, check))
			advance(10 * time.Second)

			if got := firstServiceStatus(t, e).Servers[0].State; got != tt.want {
				t.Errorf("%s: the server is %v, want %v", name, got, tt.want)
			}
		})
	}
}
