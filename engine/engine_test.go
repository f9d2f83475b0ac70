package engine

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"luavs/checks"
	"luavs/engine/checkpath"
	"luavs/engine/health"
	"luavs/engine/internal/observe"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/engine/stall"
	"luavs/engine/status"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// withEngine runs f with a running engine in virtual time. The test fails if anything that the engine
// started outlives Run.
func withEngine(t *testing.T, k plan.Kernel, f func(t *testing.T, e *Engine)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		e := New(k, slog.New(slog.NewTextHandler(t.Output(), nil)))
		ended := make(chan error, 1)
		go func() { ended <- e.Run(ctx) }()
		f(t, e)
		stop()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("Run: got %v, want context.Canceled", err)
		}
	})
}

// farm is a config of one service with two servers, checked by probe.
func farm(probe checks.Check) model.Config {
	c := model.Check{
		ID:       "probe",
		Probe:    probe,
		Schedule: model.Every(2 * time.Second),
		Timeout:  time.Second,
		Limits:   health.Limits{Rise: 1, Fall: 1},
	}
	return model.Config{Name: "farm", Handle: &model.Handle{}, Services: []model.Service{{
		Name: "web", Spec: ipvs.Service{ServiceKey: tabletest.VIP(1), Scheduler: "wrr"},
		Servers: []model.Server{
			{Name: "a", Destination: tabletest.Dest("1=1"), Checks: []model.Check{c}},
			{Name: "b", Destination: tabletest.Dest("2=3"), Checks: []model.Check{c}},
		},
	}}}
}

func always(r checks.Result) checks.Check {
	return checks.Func(func(context.Context, checks.Target) checks.Result { return r })
}

var passes = always(checks.Result{Outcome: checks.Pass, Reason: "status 200"})

func TestHandleWorksOnlyWhileItsConfigIsActive(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		ctx := t.Context()
		first, second := farm(passes), farm(passes)
		use := func(h *model.Handle) error {
			_, err := h.View(tabletest.VIP(1))
			_, startErr := h.Start(ctx, model.Job{Schedule: model.Every(time.Second), Run: func(context.Context) {}})
			weightErr := h.SetWeight(ctx, tabletest.VIP(1), tabletest.RIP(1), 1)
			if (err == nil) != (startErr == nil) || (err == nil) != (weightErr == nil) {
				t.Errorf("methods disagree: %v, %v, %v", err, startErr, weightErr)
			}
			return err
		}
		if err := use(first.Handle); !errors.Is(err, model.ErrNotInForce) {
			t.Errorf("before Load: got %v, want ErrNotInForce", err)
		}
		if err := e.Load(ctx, first); err != nil {
			t.Fatal(err)
		}
		if err := use(first.Handle); err != nil {
			t.Errorf("active: %v", err)
		}
		if err := e.Load(ctx, second); err != nil {
			t.Fatal(err)
		}
		if err := use(first.Handle); !errors.Is(err, model.ErrNotInForce) {
			t.Errorf("replaced: got %v, want ErrNotInForce", err)
		}
		if err := use(second.Handle); err != nil {
			t.Errorf("the new one: %v", err)
		}
		if err := e.Unload(ctx, "farm"); err != nil {
			t.Fatal(err)
		}
		if err := use(second.Handle); !errors.Is(err, model.ErrNotInForce) {
			t.Errorf("unloaded: got %v, want ErrNotInForce", err)
		}
	})
}

func TestJobsStartedByCodeRunUntilTheyAreCancelled(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		c := farm(passes)
		if err := e.Load(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		var runs, late atomic.Int32
		cancel, err := c.Handle.Start(t.Context(), model.Job{
			Schedule: model.Every(time.Second),
			Run:      func(context.Context) { runs.Add(1) },
		})
		if err != nil {
			t.Fatal(err)
		}
		once := model.Once(time.Now().Add(90 * time.Second))
		_, err = c.Handle.Start(t.Context(), model.Job{Schedule: once, Run: func(context.Context) { late.Add(1) }})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(10*time.Second + time.Millisecond)
		cancel()
		time.Sleep(time.Hour)
		if runs.Load() != 10 || late.Load() != 1 {
			t.Errorf("ran %d times in ten seconds and %d times once; want 10 and 1", runs.Load(), late.Load())
		}
	})
}

func TestEngineThatDoesNotRunSaysSo(t *testing.T) {
	e := New(ipvs.NewMemory(), slog.New(slog.DiscardHandler))
	ctx, stop := context.WithCancel(t.Context())
	stop()
	if err := e.Run(ctx); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	if err := e.Load(t.Context(), farm(passes)); !errors.Is(err, ErrStopped) {
		t.Errorf("Load: got %v, want ErrStopped", err)
	}
	if _, err := e.Status(t.Context()); !errors.Is(err, ErrStopped) {
		t.Errorf("Status: got %v, want ErrStopped", err)
	}
}

func TestRunEndsAlthoughProbesAndDecidersHang(t *testing.T) {
	hangs := checks.Func(func(ctx context.Context, _ checks.Target) checks.Result {
		<-ctx.Done()
		return checks.Result{}
	})
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		if err := e.Load(t.Context(), farm(hangs)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2500 * time.Millisecond)
	})
}

func TestStatusIsACopyThatSurvivesJSON(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		started := time.Now()
		failing := checks.Func(func(_ context.Context, t checks.Target) checks.Result {
			if t.Addr == tabletest.RIP(1) {
				return checks.Result{Outcome: checks.Pass, Reason: "status 200"}
			}
			return checks.Result{Outcome: checks.Fail, Cause: checks.Refused, Reason: "connection refused"}
		})
		if err := e.Load(t.Context(), farm(failing)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Second)
		all, err := e.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		p := all.Policies[0]
		s := p.Services[0]
		b := s.Servers[1]
		fields := []struct {
			name      string
			got, want any
		}{
			{"name of the policy", p.Name, "farm"},
			{"start of the policy", p.Since, started},
			{"service", s.Service, "tcp 10.0.0.1:80"},
			{"settled", s.Settled, true},
			{"members", s.Members, []status.MemberStatus{{Addr: "192.168.0.1:80", Forward: "nat", Weight: 1}}},
			{"state of b", b.State, health.StateDown},
			{"reason of b", b.Reason, "connection refused"},
			{"cause of b's check", string(b.Checks[0].Cause), "refused"},
			{"b's check has run", b.Checks[0].Runs > 0, true},
		}
		for _, f := range fields {
			if !cmp.Equal(f.got, f.want) {
				t.Errorf("%s: got %v, want %v", f.name, f.got, f.want)
			}
		}

		text, err := json.Marshal(all)
		if err != nil {
			t.Fatal(err)
		}
		var again status.Status
		if err := json.Unmarshal(text, &again); err != nil {
			t.Fatal(err)
		}
		// These fields are not part of the JSON form. Only the survey and Explain read them.
		ignored := cmpopts.IgnoreFields(status.ServiceStatus{}, "Undecided", "View")
		if diff := cmp.Diff(all, again, ignored); diff != "" {
			t.Errorf("after JSON (-before +after):\n%s", diff)
		}
		if !strings.Contains(string(text), `"state":"down"`) {
			t.Errorf("states are not words: %s", text)
		}
	})
}

func TestStateRefusesUnknownWords(t *testing.T) {
	var s health.State
	if err := s.UnmarshalText([]byte("upp")); err == nil {
		t.Error(`"upp" is taken for a state`)
	}
}

func TestConnectionCountsReachTheViews(t *testing.T) {
	k := ipvs.NewMemory()
	withEngine(t, k, func(t *testing.T, e *Engine) {
		c := farm(passes)
		if err := e.Load(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		if err := k.SetConnections(tabletest.VIP(1), tabletest.RIP(2), 7, 600); err != nil {
			t.Fatal(err)
		}
		time.Sleep(plan.ResyncEvery)
		synctest.Wait()
		v, err := c.Handle.View(tabletest.VIP(1))
		if err != nil {
			t.Fatal(err)
		}
		if s := v.Server(tabletest.RIP(2)); s.Active != 7 || s.Inactive != 600 {
			t.Errorf("got %d active, %d inactive, want 7 and 600", s.Active, s.Inactive)
		}
	})
}

func TestDriftLastsNoLongerThanTheResync(t *testing.T) {
	for _, every := range []time.Duration{time.Second, 40 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			k := ipvs.NewMemory()
			e := New(k, slog.New(slog.DiscardHandler))
			e.UseResync(every)
			ctx, stop := context.WithCancel(t.Context())
			ended := make(chan error)
			go func() { ended <- e.Run(ctx) }()
			defer func() { stop(); <-ended }()
			if err := e.Load(ctx, farm(passes)); err != nil {
				t.Fatal(err)
			}
			time.Sleep(every + every/4)
			k.Apply([]ipvs.Change{{Op: ipvs.DelService, Service: ipvs.Service{ServiceKey: tabletest.VIP(1)}}})
			for _, look := range []struct {
				after time.Duration
				want  int
			}{{every / 2, 0}, {every / 2, 1}} {
				time.Sleep(look.after)
				if table, _ := k.Table(); len(table) != look.want {
					t.Errorf("every %v, %v later: %d services, want %d", every, look.after, len(table), look.want)
				}
			}
		})
	}
}

// idleLoop returns a loop that does not run, over an empty kernel.
func idleLoop(ctx context.Context) *loop {
	kernel, log := ipvs.NewMemory(), slog.New(slog.DiscardHandler)
	return newLoop(ctx, "test", kernel, checkpath.NewPaths(kernel, log, checkpath.PathMarks), stall.NewDetector(log),
		observe.NewWatcher(kernel), newRegistry(), log)
}

// servers returns the servers of all declared services.
func (s *serviceSet) servers() (all server.List) {
	for _, s := range s.declared {
		all = append(all, s.servers...)
	}
	return all
}
