package control

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

// A combinerMode says whether the Combiner of twoChecks works, or how it fails.
type combinerMode int

const (
	combinerWorks combinerMode = iota
	combinerErrs
	combinerPanics
	combinerHangs
)

// twoChecks is a test rig for one server with the checks "a" and "b". It is also the server's [model.Combiner], the
// custom code that derives one verdict from both checks: the server is up if either of them is.
type twoChecks struct {
	t      *testing.T
	engine *Engine

	// mu guards the fields below it.
	mu      sync.Mutex
	passing map[string]bool
	mode    combinerMode

	// calls counts the calls of Combine since the mode was last set.
	calls int
}

// withTwoChecks runs a test in virtual time, once the server is up because check "a" passes.
func withTwoChecks(t *testing.T, test func(*testing.T, *twoChecks)) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		r := &twoChecks{t: t, engine: e, passing: map[string]bool{"a": true}}
		r.load()
		r.expect(model.StateUp, "a is up")
		test(t, r)
	})
}

func (r *twoChecks) load() {
	config := farm(passes)
	srv := config.Services[0].Servers[0]
	srv.Checks = []model.Check{r.newCheck("a"), r.newCheck("b")}
	srv.Combiner = r
	config.Services[0].Servers = []model.Server{srv}
	mustLoad(r.t, r.engine, config)
}

func (r *twoChecks) newCheck(id string) model.Check {
	check := farmCheck(check.Func(func(context.Context, check.Target) check.Result {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.passing[id] {
			return check.Result{Outcome: check.Pass}
		}
		return check.Result{Outcome: check.Fail, Cause: check.Refused}
	}))
	check.ID = id
	check.Schedule = schedule.Every(time.Second)
	return check
}

// passOnly makes the checks with the given IDs pass from now on, and the others fail.
func (r *twoChecks) passOnly(ids ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.passing)
	for _, id := range ids {
		r.passing[id] = true
	}
}

func (r *twoChecks) setMode(mode combinerMode) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.mode = mode
	r.calls = 0
}

// Combine implements [model.Combiner].
func (r *twoChecks) Combine(ctx context.Context, v *model.ServerView) check.Result {
	r.mu.Lock()
	r.calls++
	mode := r.mode
	r.mu.Unlock()

	switch mode {
	case combinerErrs:
		return check.Result{Cause: check.Script, Reason: "policy.lua:7: oops"}
	case combinerPanics:
		panic("index out of range")
	case combinerHangs:
		<-ctx.Done()
		return check.Result{Cause: check.Script, Reason: context.Cause(ctx).Error()}
	}
	for _, c := range v.Checks {
		if c.State == model.StateUp {
			return check.Result{Outcome: check.Pass, Reason: c.ID + " is up"}
		}
	}
	return check.Result{Outcome: check.Fail, Cause: check.Verdict, Reason: "neither"}
}

// expect lets both checks run, and then compares the server's state and a part of its reason.
func (r *twoChecks) expect(state model.State, reason string) {
	r.t.Helper()
	advance(3 * time.Second)

	web := firstServiceStatus(r.t, r.engine)
	srv := web.Servers[0]
	if srv.State != state {
		r.t.Errorf("got the state %v, want %v", srv.State, state)
	}
	if !strings.Contains(srv.Reason, reason) {
		r.t.Errorf("got the reason %q, want it to contain %q", srv.Reason, reason)
	}
	if !web.Settled {
		r.t.Error("the service has had no decision, want one")
	}
}

func TestACombinerDecidesTheStateOfItsServer(t *testing.T) {
	withTwoChecks(t, func(t *testing.T, r *twoChecks) {
		r.passOnly()
		r.expect(model.StateDown, "neither")

		r.passOnly("b")
		r.expect(model.StateUp, "b is up")
	})
}

func TestAFailingCombinerChangesTheReasonButNotTheState(t *testing.T) {
	withTwoChecks(t, func(t *testing.T, r *twoChecks) {
		r.setMode(combinerErrs)
		r.passOnly()
		r.expect(model.StateUp, "policy.lua:7: oops")

		r.setMode(combinerPanics)
		r.expect(model.StateUp, "index out of range")
	})
}

func TestAHangingCombinerKeepsItsLastVerdictAndIsNotCalledTwice(t *testing.T) {
	withTwoChecks(t, func(t *testing.T, r *twoChecks) {
		r.setMode(combinerHangs)
		r.passOnly()
		r.expect(model.StateUp, "a is up")
		if r.calls != 1 {
			t.Errorf("got %d concurrent calls, want 1", r.calls)
		}

		// The verdict also survives a reload.
		r.load()
		r.expect(model.StateUp, "")

		// Once the hanging call has timed out, the next one can give a new verdict.
		r.setMode(combinerWorks)
		time.Sleep(model.DecisionTimeout)
		r.expect(model.StateDown, "neither")
	})
}

// dailyFarm returns services that share a daily check of one server, whose state a Combiner decides.
func dailyFarm(services int, combiner model.Combiner) config.Config {
	check := farmCheck(passes)
	check.Schedule = schedule.Every(24 * time.Hour)
	check.Shared = true
	config := sharingFarm(services, 1, check)
	for _, s := range config.Services {
		s.Servers[0].Combiner = combiner
	}
	return config
}

func TestACombinerDoesNotWaitForTheNextRunToSeeExistingResults(t *testing.T) {
	agrees := combineFunc(func(context.Context, *model.ServerView) check.Result {
		return check.Result{Outcome: check.Pass}
	})
	hangs := combineFunc(func(ctx context.Context, _ *model.ServerView) check.Result {
		<-ctx.Done()
		return check.Result{}
	})
	discovering := dailyFarm(2, agrees)
	second := &discovering.Services[1]
	discovered := second.Servers[0]
	second.Servers = nil
	second.Join = func(model.DynamicServer) (model.Server, error) { return discovered, nil }
	source := sourceOf(model.DynamicServer{Addr: discovered.Destination.Addr, Weight: 1})
	second.Sources = []model.Discovery{{ID: "list", Source: source, Every: time.Hour, Timeout: time.Minute}}

	tests := map[string]struct{ before, after config.Config }{
		"a reload cancels its call":    {dailyFarm(1, hangs), dailyFarm(1, agrees)},
		"a new service shares a check": {dailyFarm(1, agrees), dailyFarm(2, agrees)},
		"a new server shares a check":  {dailyFarm(1, agrees), discovering},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
				mustLoad(t, e, tt.before)
				advance(3 * time.Second)

				mustLoad(t, e, tt.after)
				advance(time.Minute)

				for _, s := range mustStatus(t, e).Policies[0].Services {
					if got := s.Servers[0].State; got != model.StateUp {
						t.Errorf("service %s: got the state %v, want up", s.Name, got)
					}
				}
			})
		})
	}
}
