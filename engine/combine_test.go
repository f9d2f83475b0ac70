package engine

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/ipvs"
)

// combineFunc is a function used as a Combiner.
type combineFunc func(ctx context.Context, v *model.ServerView) checks.Result

func (f combineFunc) Combine(ctx context.Context, v *model.ServerView) checks.Result {
	return f(ctx, v)
}

// twoChecks are the checks a and b of a server, and a Combiner that needs one of them, or fails in the
// way of its mode.
type twoChecks struct {
	mu    sync.Mutex
	up    map[string]bool
	mode  string
	calls int // of the Combiner since the mode was set
}

func (p *twoChecks) set(id string, up bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.up[id] = up
}

func (p *twoChecks) setMode(mode string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mode, p.calls = mode, 0
}

// Combine implements [Combiner].
func (p *twoChecks) Combine(ctx context.Context, v *model.ServerView) checks.Result {
	p.mu.Lock()
	p.calls++
	mode := p.mode
	p.mu.Unlock()
	switch mode {
	case "break":
		return checks.Result{Cause: checks.Script, Reason: "policy.lua:7: oops"}
	case "panic":
		panic("at the disco")
	case "hang":
		<-ctx.Done()
		return checks.Result{Cause: checks.Script, Reason: context.Cause(ctx).Error()}
	}
	for _, c := range v.Checks {
		if c.State == health.StateUp {
			return checks.Result{Outcome: checks.Pass, Reason: c.ID + " is up"}
		}
	}
	return checks.Result{Outcome: checks.Fail, Cause: checks.Verdict, Reason: "neither"}
}

func (p *twoChecks) check(id string) model.Check {
	probe := checks.Func(func(context.Context, checks.Target) checks.Result {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.up[id] {
			return checks.Result{Outcome: checks.Pass}
		}
		return checks.Result{Outcome: checks.Fail, Cause: checks.Refused}
	})
	return model.Check{
		ID:       id,
		Probe:    probe,
		Schedule: model.Every(time.Second),
		Timeout:  time.Second,
		Limits:   health.Limits{Rise: 1, Fall: 1},
	}
}

func (p *twoChecks) load(t *testing.T, e *Engine) {
	c := farm(passes)
	srv := c.Services[0].Servers[0]
	srv.Checks, srv.Combiner = []model.Check{p.check("a"), p.check("b")}, p
	c.Services[0].Servers = []model.Server{srv}
	if err := e.Load(t.Context(), c); err != nil {
		t.Fatal(err)
	}
}

func TestACombinerDecides(t *testing.T) {
	p := &twoChecks{up: map[string]bool{"a": true}}
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		expect := func(after string, state health.State, reason string) {
			t.Helper()
			time.Sleep(3 * time.Second)
			synctest.Wait()
			status, err := e.Status(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			s := status.Policies[0].Services[0]
			srv := s.Servers[0]
			if srv.State != state {
				t.Errorf("%s: got the state %v, want %v", after, srv.State, state)
			}
			if !strings.Contains(srv.Reason, reason) {
				t.Errorf("%s: got the reason %q, want it to contain %q", after, srv.Reason, reason)
			}
			if !s.Settled {
				t.Errorf("%s: the service has had no decision, want one", after)
			}
		}
		p.load(t, e)
		expect("one is up", health.StateUp, "a is up")
		p.set("a", false)
		expect("none is up", health.StateDown, "neither")
		p.set("b", true)
		expect("the other is up", health.StateUp, "b is up")
		p.setMode("break")
		p.set("b", false)
		expect("an error changes nothing", health.StateUp, "policy.lua:7: oops")
		p.setMode("panic")
		expect("nor does a panic", health.StateUp, "at the disco")
		p.setMode("hang")
		expect("nor one that never ends", health.StateUp, "at the disco")
		if p.calls != 1 {
			t.Errorf("%d calls at once", p.calls)
		}
		p.load(t, e)
		expect("a reload keeps the verdict", health.StateUp, "")
		p.setMode("either")
		time.Sleep(model.DecisionTimeout)
		expect("and it goes on", health.StateDown, "neither")
	})
}
