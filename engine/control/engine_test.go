package control

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// expectHandleError calls several methods of a handle, and checks that each returns the wanted error, which may be nil.
func expectHandleError(t *testing.T, when string, h *model.Handle, want error) {
	t.Helper()
	_, viewErr := h.View(ipvstest.VIP(1))
	_, startErr := h.Start(t.Context(), idleJob(schedule.Every(time.Second)))
	weightErr := h.SetWeight(t.Context(), ipvstest.VIP(1), ipvstest.RIP(1), 1)

	for method, err := range map[string]error{"View": viewErr, "Start": startErr, "SetWeight": weightErr} {
		if !errors.Is(err, want) {
			t.Errorf("%s: %s returned %v, want %v", when, method, err, want)
		}
	}
}

// The code of a policy calls the engine through the Handle of its config.
func TestHandleWorksOnlyWhileItsConfigIsActive(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		first, second := farm(passes), farm(passes)
		expectHandleError(t, "before it is loaded", first.Handle, model.ErrNotInForce)

		mustLoad(t, e, first)
		expectHandleError(t, "while it is active", first.Handle, nil)

		mustLoad(t, e, second)
		expectHandleError(t, "after it was replaced", first.Handle, model.ErrNotInForce)
		expectHandleError(t, "after it has replaced another", second.Handle, nil)

		must(t, e.Unload(t.Context(), second.Name))
		expectHandleError(t, "after it was unloaded", second.Handle, model.ErrNotInForce)
	})
}

func TestJobsStartedByCodeRunUntilTheyAreCancelled(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		config := farm(passes)
		mustLoad(t, e, config)
		var periodicRuns, singleRuns atomic.Int32
		cancelPeriodic, err := config.Handle.Start(t.Context(), model.Job{
			Schedule: schedule.Every(time.Second),
			Run:      func(context.Context) { periodicRuns.Add(1) },
		})
		must(t, err)
		_, err = config.Handle.Start(t.Context(), model.Job{
			Schedule: schedule.Once(time.Now().Add(90 * time.Second)),
			Run:      func(context.Context) { singleRuns.Add(1) },
		})
		must(t, err)

		time.Sleep(10*time.Second + time.Millisecond)
		cancelPeriodic()
		time.Sleep(5 * time.Minute)

		if got := periodicRuns.Load(); got != 10 {
			t.Errorf("the job that was cancelled after ten seconds ran %d times, want 10", got)
		}
		if got := singleRuns.Load(); got != 1 {
			t.Errorf("the job that is due once ran %d times, want 1", got)
		}
	})
}

// onlyServer1Passes is a probe to which all other servers refuse the connection.
var onlyServer1Passes = check.Func(func(_ context.Context, target check.Target) check.Result {
	if target.Addr == ipvstest.RIP(1) {
		return check.Result{Outcome: check.Pass, Reason: "status 200"}
	}
	return check.Result{Outcome: check.Fail, Cause: check.Refused, Reason: "connection refused"}
})

func TestTheStatusDescribesPolicyServiceAndServers(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		loadedAt := time.Now()
		mustLoad(t, e, farm(onlyServer1Passes))
		time.Sleep(2 * time.Second)

		policy := mustStatus(t, e).Policies[0]

		web := policy.Services[0]
		failed := web.Servers[1]
		fields := []struct {
			name      string
			got, want any
		}{
			{"name of the policy", policy.Name, "farm"},
			{"start of the policy", policy.Since, loadedAt},
			{"key of the service", web.Service, "tcp 10.0.0.1:80"},
			{"the service has had a decision", web.Settled, true},
			{"in rotation", web.Members, []status.MemberStatus{{Addr: "192.168.0.1:80", Forward: "nat", Weight: 1}}},
			{"state of server 2", failed.State, model.StateDown},
			{"reason of server 2", failed.Reason, "connection refused"},
			{"cause of its failure", string(failed.Checks[0].Cause), "refused"},
			{"its check has run", failed.Checks[0].Runs > 0, true},
		}
		for _, f := range fields {
			if !cmp.Equal(f.got, f.want) {
				t.Errorf("%s: got %v, want %v", f.name, f.got, f.want)
			}
		}
	})
}

func TestTheStatusSurvivesARoundTripThroughJSON(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, farm(onlyServer1Passes))
		time.Sleep(2 * time.Second)
		original := mustStatus(t, e)

		encoded, err := json.Marshal(original)
		must(t, err)
		var decoded status.Status
		must(t, json.Unmarshal(encoded, &decoded))

		// These fields are only read within the daemon, so they are not part of the JSON form.
		ignored := cmpopts.IgnoreFields(status.ServiceStatus{}, "Undecided", "View")
		if diff := cmp.Diff(original, decoded, ignored); diff != "" {
			t.Errorf("the status differs (-original +decoded):\n%s", diff)
		}
		if !strings.Contains(string(encoded), `"state":"down"`) {
			t.Errorf("got %s, want states to be encoded by name", encoded)
		}
	})
}

func TestConnectionCountsReachTheViewOfAPolicy(t *testing.T) {
	const active, inactive = 7, 600
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		config := farm(passes)
		mustLoad(t, e, config)
		time.Sleep(3 * time.Second)

		must(t, kernel.SetConnections(ipvstest.VIP(1), ipvstest.RIP(2), active, inactive))
		advance(plan.ResyncEvery)

		view, err := config.Handle.View(ipvstest.VIP(1))
		must(t, err)
		srv := view.Server(ipvstest.RIP(2))
		if srv.Active != active {
			t.Errorf("got %d active connections, want %d", srv.Active, active)
		}
		if srv.Inactive != inactive {
			t.Errorf("got %d inactive connections, want %d", srv.Inactive, inactive)
		}
	})
}

func TestAServiceThatAnotherProgramDeletesIsRestoredAtTheNextResync(t *testing.T) {
	deletion := ipvs.Change{Op: ipvs.DelService, Service: ipvs.Service{ServiceKey: ipvstest.VIP(1)}}
	for _, interval := range []time.Duration{time.Second, 40 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			kernel := ipvs.NewMemory()
			e := New(Options{Kernel: kernel, Log: discardLog, Resync: interval})
			startEngine(t, e)
			mustLoad(t, e, farm(passes))

			// The service is deleted a quarter of an interval after a resync.
			time.Sleep(interval + interval/4)
			kernel.Apply([]ipvs.Change{deletion})

			time.Sleep(interval / 2)
			if got := len(mustTable(t, kernel)); got != 0 {
				t.Errorf("interval %v: got %d services before the next resync, want 0", interval, got)
			}
			time.Sleep(interval / 2)
			if got := len(mustTable(t, kernel)); got != 1 {
				t.Errorf("interval %v: got %d services after the next resync, want 1", interval, got)
			}
		})
	}
}
