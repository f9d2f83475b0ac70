package monitor

import (
	"context"
	"log/slog"
	"net/netip"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// These results are used by many tests.
var (
	passed   = check.Result{Outcome: check.Pass}
	timedOut = check.Result{Outcome: check.Fail, Cause: check.Timeout, Reason: "no reply"}
	refused  = check.Result{Outcome: check.Fail, Cause: check.Refused, Reason: "connection refused"}
)

// fakeServer is a [Server] that is always ready.
type fakeServer struct {
	service  *model.Service
	declared *model.Server

	// monitors are those that the last call of [fakeLoop.load] assigned to the server.
	monitors []*Monitor
}

func (s *fakeServer) Service() *model.Service { return s.service }
func (s *fakeServer) Declared() *model.Server { return s.declared }
func (s *fakeServer) Weight() int             { return s.declared.Destination.Weight }
func (s *fakeServer) Ready() bool             { return true }

// newServer returns a real server on port 80. Each call makes a separate virtual server for it, on 10.0.0.1:80.
func newServer(ip string, declared ...model.Check) *fakeServer {
	key := ipvs.ServiceKey{Protocol: ipvs.TCP, Addr: netip.MustParseAddrPort("10.0.0.1:80")}
	destination := ipvs.Destination{Addr: netip.AddrPortFrom(netip.MustParseAddr(ip), 80), Weight: 1}
	return &fakeServer{
		service:  &model.Service{Spec: ipvs.Service{ServiceKey: key}},
		declared: &model.Server{Destination: destination, Checks: declared},
	}
}

// sharedCheck returns a check that servers can share. It runs every second, and one result changes its state.
func sharedCheck(probe check.Check) model.Check {
	return model.Check{
		ID:       "test",
		Probe:    probe,
		Shared:   true,
		Schedule: schedule.Every(time.Second),
		Timeout:  time.Second,
		Limits:   model.HealthLimits{Rise: 1, Fall: 1},
	}
}

func tcpCheck() model.Check { return sharedCheck(checks.TCP{}) }

// fakeLoop stands in for the event loop that owns a set, and records what the set reports.
type fakeLoop struct {
	set   *Set
	queue schedule.Queue

	checked          []Checked
	isolationChanges []IsolationChange

	// finishedRuns has a function for each background run. The test calls it to deliver the result to the set.
	finishedRuns []func()
}

// newLoop returns a loop whose set has no poller, and runs its background work synchronously.
func newLoop() *fakeLoop {
	loop := &fakeLoop{}
	loop.set = New(loop, Env{
		Log:          slog.New(slog.DiscardHandler),
		Queue:        &loop.queue,
		Counters:     &model.PolicyCounters{},
		Background:   loop.runNow,
		WatchFiles:   func(*Monitor, []string) {},
		UnwatchFiles: func(*Monitor) {},
		UntilRead:    func() time.Duration { return time.Second },
	})
	return loop
}

func (l *fakeLoop) Checked(event Checked) { l.checked = append(l.checked, event) }

func (l *fakeLoop) IsolationChanged(change IsolationChange) {
	l.isolationChanges = append(l.isolationChanges, change)
}

func (l *fakeLoop) runNow(work func(context.Context) func()) {
	done := work(context.Background())
	l.finishedRuns = append(l.finishedRuns, done)
}

// load applies a new version of the policy, with the given servers.
func (l *fakeLoop) load(config config.Config, servers ...*fakeServer) {
	l.set.Cancel(context.Background())
	l.set.Configure(config)

	const newConfig = true
	done := l.set.BeginAssign(newConfig)
	for _, server := range servers {
		server.monitors = l.set.Assign(server, server.monitors, model.StateUnknown, time.Now())
	}
	done()
}
