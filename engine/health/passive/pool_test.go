package passive

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// patience is the time that a run in a pool may always take without being late.
const patience = 200 * time.Millisecond

// A response is how a server responds to a check.
type response struct {
	after  time.Duration
	result check.Result
}

var (
	passes  = response{time.Millisecond, check.Result{Outcome: check.Pass}}
	refuses = response{time.Millisecond, check.Result{Outcome: check.Fail, Cause: check.Refused, Reason: "refused"}}
	hangs   = response{time.Hour, check.Result{}}
)

func passesAfter(d time.Duration) response { return response{d, passes.result} }

// An application simulates the software on one real server. It is also the health check of that server.
type application struct {
	response atomic.Pointer[response]
	runs     atomic.Int32
}

func (a *application) Check(ctx context.Context, _ check.Target) check.Result {
	a.runs.Add(1)
	r := a.response.Load()
	select {
	case <-time.After(r.after):
		return r.result
	case <-ctx.Done():
		return check.Result{Outcome: check.Fail, Cause: check.Timeout, Reason: "timeout"}
	}
}

// A pool stands in for the event loop of a policy. It has one service, whose servers are up and are named a, b, c and
// so on. Their scheduled checks never run, but a test can report results for them.
type pool struct {
	*Set
	t        *testing.T
	service  model.Service
	monitors *monitor.Set
	servers  []*server.Server
	apps     []*application

	// done receives the functions that background work leaves for the loop.
	done chan func()

	// changes counts the calls of Env.Changed.
	changes int
}

// inPool runs a test in virtual time, with a server for each response. Unless change is nil, it can alter the
// declaration of each server.
func inPool(t *testing.T, responses []response, change func(*model.Server), test func(*pool)) {
	synctest.Test(t, func(t *testing.T) {
		p := &pool{
			t:       t,
			service: model.Service{Observe: &model.Observe{Patience: patience}},
			done:    make(chan func(), maxRunning),
		}
		p.Set = NewSet(Env{
			Queue:      &schedule.Queue{},
			Background: func(work func(context.Context) func()) { go func() { p.done <- work(t.Context()) }() },
			Rotation:   func(*server.Server) []*server.Server { return p.servers },
			HasPeers:   func(srv *server.Server) bool { return len(p.servers) > 1 && slices.Contains(p.servers, srv) },
			Changed:    func(*server.Server) { p.changes++ },
		})

		// The monitors have a queue of their own, which nothing fires.
		p.monitors = monitor.New(monitorOwner{p.Set}, monitor.Env{
			Log:      slog.New(slog.DiscardHandler),
			Queue:    &schedule.Queue{},
			Counters: &model.PolicyCounters{},
		})
		p.monitors.Cancel(t.Context())
		done := p.monitors.BeginAssign(true)
		for _, r := range responses {
			p.add(r, change)
		}
		done()
		test(p)
	})
}

// A monitorOwner passes the results of scheduled checks to a set, as the event loop does.
type monitorOwner struct{ set *Set }

func (o monitorOwner) Checked(e monitor.Checked) { o.set.Checked(e.Server.(*server.Server), e.At) }

func (monitorOwner) IsolationChanged(monitor.IsolationChange) {}

func (p *pool) add(r response, change func(*model.Server)) {
	app := &application{}
	app.response.Store(&r)
	check := model.Check{
		ID:       "app",
		Probe:    app,
		OnDemand: true,
		Schedule: schedule.Every(5 * time.Second),
		Timeout:  2 * time.Second,
		Limits:   model.HealthLimits{Rise: 2, Fall: 3},
	}
	decl := &model.Server{Name: string(rune('a' + len(p.servers))), Checks: []model.Check{check}}
	decl.Destination.Addr = serverAt(len(p.servers))
	if change != nil {
		change(decl)
	}
	srv := server.New(&p.service, server.Declaration{Server: decl})
	srv.Assign(p.monitors, time.Now())
	srv.Assume(model.StateUp, "")
	srv.Update(model.AdminState{}, time.Now())
	p.servers = append(p.servers, srv)
	p.apps = append(p.apps, app)
}

// respond changes how a server responds to the runs that begin from now on.
func (p *pool) respond(server int, r response) { p.apps[server].response.Store(&r) }

// reportScheduled acts as if a scheduled check of a server had just ended with a result.
func (p *pool) reportScheduled(server int, result check.Result) {
	p.monitors.Report(p.servers[server].Checks()[0], result, time.Now())
}

// run does the work of the event loop for a while.
func (p *pool) run(span time.Duration) {
	end := time.Now().Add(span)
	for time.Now().Before(end) {
		next := schedule.Earliest(p.Queue.Next(), end)
		select {
		case done := <-p.done:
			done()
		case <-time.After(time.Until(next)):
		}
		p.Queue.FireDue(time.Now())
	}
}

// signalFirst casts suspicion on the first server, and then runs the event loop for a while.
func (p *pool) signalFirst(sign Sign, span time.Duration) {
	p.Suspect(p.servers[0], sign, time.Now())
	p.run(span)
}

// expectVerdicts compares the verdicts, which are written as in "a: reason; b: reason".
func (p *pool) expectVerdicts(want string) {
	p.t.Helper()
	var got []string
	for _, srv := range p.servers {
		if reason := p.Verdict(srv).Reason; reason != "" {
			got = append(got, srv.Name()+": "+reason)
		}
	}
	if strings.Join(got, "; ") != want {
		p.t.Errorf("got verdicts %q, want %q", got, want)
	}
}

// expectChanges compares how often a verdict has begun or ended.
func (p *pool) expectChanges(want int) {
	p.t.Helper()
	if p.changes != want {
		p.t.Errorf("got %d changes of a verdict, want %d", p.changes, want)
	}
}

// expectHint checks that the hint contains a string, or that there is no hint if the string is empty.
func (p *pool) expectHint(want string) {
	p.t.Helper()
	got := p.Hint(p.servers, time.Now())
	if want == "" && got != "" {
		p.t.Errorf("got hint %q, want none", got)
	}
	if !strings.Contains(got, want) {
		p.t.Errorf("got hint %q, want it to contain %q", got, want)
	}
}

// expectRuns compares how often the first server was tested.
func (p *pool) expectRuns(want int32) {
	p.t.Helper()
	if got := p.apps[0].runs.Load(); got != want {
		p.t.Errorf("the check ran %d times, want %d", got, want)
	}
}

// withoutOnDemandChecks leaves a server no check that suspicion may run.
func withoutOnDemandChecks(s *model.Server) { s.Checks[0].OnDemand = false }
