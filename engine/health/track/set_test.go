package track

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/ha/vrrp"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

const up, down, unknown = model.StateUp, model.StateDown, model.StateUnknown

var (
	pass = check.Result{Outcome: check.Pass}
	fail = check.Result{Outcome: check.Fail, Reason: "refused"}
)

func advises(n int) check.Result {
	return check.Result{Outcome: check.Pass, Reason: "advised", Advice: check.Advice{Kind: check.AddWeight, Value: n}}
}

// A policy stands in for the loop. Its checks never run: the test reports their results.
type policy struct {
	Set
	ctx      context.Context
	monitors *monitor.Set
	pending  []func(context.Context) func()
}

func newPolicy(t *testing.T) *policy {
	p := &policy{ctx: t.Context()}
	p.Background = func(work func(context.Context) func()) { p.pending = append(p.pending, work) }
	p.monitors = monitor.New(p, monitor.Env{Log: slog.New(slog.DiscardHandler), Queue: &schedule.Queue{}, Counters: &model.PolicyCounters{}})
	p.monitors.UnwatchFiles = func(*monitor.Monitor) {}
	return p
}

func (*policy) IsolationChanged(monitor.IsolationChange) {}

func (p *policy) load(decls ...config.Track) {
	p.monitors.Cancel(p.ctx)
	defer p.monitors.BeginAssign(true)()
	p.Declare(decls, p.monitors, time.Now())
}

// report gives results to the first check of a track.
func (p *policy) report(track int, results ...check.Result) {
	for _, r := range results {
		p.monitors.Report(p.All()[track].Checks()[0], r, time.Now())
	}
}

// finish completes the oldest work in the background.
func (p *policy) finish() {
	work := p.pending[0]
	p.pending = p.pending[1:]
	work(p.ctx)()
}

func declare(of, name, checkID string) config.Track {
	check := model.Check{ID: checkID, Tracked: true, Schedule: schedule.Every(time.Second), Timeout: time.Second, Limits: model.HealthLimits{Rise: 2, Fall: 2}}
	return config.Track{Of: of, Server: model.Server{Name: name, Checks: []model.Check{check}}, State: config.NewTrackState(name, 0)}
}

func TestWhatATrackPublishes(t *testing.T) {
	const isReversed = "its check passes, and reverse is set"
	type results = []check.Result
	type state = vrrp.Tracked
	plain, weighted := config.Track{}, config.Track{Weight: -20}
	reverse, advised := config.Track{Reverse: true}, config.Track{WeightAdvised: true}
	for name, c := range map[string]struct {
		options config.Track
		had     state // in another policy
		results results
		want    state
	}{
		"no result":             {weighted, state{}, nil, state{State: unknown, Weight: -20}},
		"up":                    {weighted, state{}, results{pass}, state{State: up, Weight: -20}},
		"falling":               {plain, state{}, results{pass, fail}, state{State: up}},
		"down":                  {plain, state{}, results{pass, fail, fail}, state{State: down, Reason: "refused"}},
		"rising":                {plain, state{}, results{fail, fail, pass}, state{State: down, Reason: "refused"}},
		"recovered":             {plain, state{}, results{fail, fail, pass, pass}, state{State: up}},
		"reversed, no result":   {reverse, state{}, nil, state{State: unknown}},
		"reversed pass":         {reverse, state{}, results{pass}, state{State: down, Reason: isReversed}},
		"reversed failure":      {reverse, state{}, results{fail, fail}, state{State: up}},
		"was down":              {plain, state{State: down, Reason: "gone"}, nil, state{State: down, Reason: "gone"}},
		"was up, and falls":     {plain, state{State: up}, results{fail}, state{State: up}},
		"was reversed and up":   {reverse, state{State: up}, nil, state{State: up}},
		"was reversed and down": {reverse, state{State: down}, nil, state{State: down, Reason: isReversed}},

		"advice of 0":               {advised, state{}, results{advises(0)}, state{State: up}},
		"positive advice":           {advised, state{}, results{advises(30)}, state{State: up, Weight: 30}},
		"too much advice":           {advised, state{}, results{advises(254)}, state{State: up, Weight: 253}},
		"negative advice":           {advised, state{}, results{advises(-1)}, state{State: down, Reason: "advised", Weight: -1}},
		"the lowest advice":         {advised, state{}, results{advises(-253)}, state{State: down, Reason: "advised", Weight: -253}},
		"advice to be ineligible":   {advised, state{}, results{advises(-254)}, state{State: down, Reason: "advised"}},
		"advice of a failing check": {advised, state{}, results{advises(30), fail, fail}, state{State: down, Reason: "refused"}},
		"earlier advice stays":      {advised, state{State: down, Weight: -9}, nil, state{State: down, Weight: -9}},
		"until the first result":    {advised, state{State: down, Weight: -9}, results{advises(5)}, state{State: up, Weight: 5}},
	} {
		t.Run(name, func(t *testing.T) {
			decl := declare("vrrp web", "uplink", "ping")
			decl.Weight, decl.Reverse, decl.WeightAdvised = c.options.Weight, c.options.Reverse, c.options.WeightAdvised
			c.had.Name, c.want.Name = "uplink", "uplink"
			c.had.WeightAdvised, c.want.WeightAdvised = decl.WeightAdvised, decl.WeightAdvised
			decl.State.Set(c.had)
			p := newPolicy(t)
			p.load(decl)
			p.report(0, c.results...)
			if got := decl.State.Get(); got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

func TestAReloadContinuesTracks(t *testing.T) {
	type tracks = []config.Track
	type states = []model.State
	for name, c := range map[string]struct {
		next tracks
		want states
	}{
		"in another order":       {tracks{declare("web", "b", "dns"), declare("web", "a", "ping")}, states{down, up}},
		"with another check":     {tracks{declare("web", "b", "tcp")}, states{down}},
		"renamed":                {tracks{declare("web", "c", "dns")}, states{down}},
		"moved to another vrrp":  {tracks{declare("db", "a", "dns")}, states{down}},
		"the name counts first":  {tracks{declare("web", "c", "ping"), declare("web", "a", "tcp")}, states{unknown, up}},
		"continued at most once": {tracks{declare("web", "c", "ping"), declare("web", "d", "ping")}, states{up, unknown}},
		"new":                    {tracks{declare("db", "a", "tcp")}, states{unknown}},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPolicy(t)
			p.load(declare("web", "a", "ping"), declare("web", "b", "dns"))
			p.report(0, pass)
			p.report(1, fail, fail, pass)
			p.load(c.next...)
			for i, decl := range c.next {
				got := decl.State.Get()
				if got.State != c.want[i] || got.State == down && got.Reason == "" {
					t.Errorf("%s: got %+v, want %v", decl.Server.Name, got, c.want[i])
				}
			}
		})
	}
}

// A fixedCombiner always has the same result.
type fixedCombiner check.Result

func (c fixedCombiner) Combine(context.Context, *model.ServerView) check.Result {
	return check.Result(c)
}

func combined(r check.Result) config.Track {
	decl := declare("web", "a", "ping")
	decl.Server.Combiner = fixedCombiner(r)
	return decl
}

func TestACombinerDecides(t *testing.T) {
	for outcome, want := range map[check.Outcome]model.State{check.Pass: up, check.Fail: down, check.Unknown: down} {
		p, decl := newPolicy(t), combined(check.Result{Outcome: outcome})
		p.load(decl)
		p.report(0, pass, pass)
		if len(p.pending) != 1 {
			t.Fatalf("%d calls at once", len(p.pending))
		}
		p.finish()
		if got := decl.State.Get().State; got != want || len(p.pending) != 1 {
			t.Errorf("%v: got %v, want %v; %d more calls, want one for the second result", outcome, got, want, len(p.pending))
		}
	}
}

func TestTheCombinerOfAReplacedPolicyIsIgnored(t *testing.T) {
	p, old, next := newPolicy(t), combined(fail), combined(pass)
	p.load(old)
	p.report(0, pass)
	p.load(next)
	p.finish()
	p.report(0, pass)
	if old.State.Get().State == down || next.State.Get().State == down {
		t.Errorf("got %+v, and after the reload %+v", old.State.Get(), next.State.Get())
	}
}

func TestAReloadRepeatsACancelledCallOfACombiner(t *testing.T) {
	p, next := newPolicy(t), combined(pass)
	p.load(combined(pass))
	p.report(0, pass)

	p.load(next)
	for len(p.pending) > 0 {
		p.finish()
	}

	if got := next.State.Get().State; got != up {
		t.Errorf("got %v without another result of the check, want up", got)
	}
}
