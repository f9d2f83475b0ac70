package monitor

import (
	"context"
	"testing"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/model"
)

func TestAReloadDiscardsARunInProgressAndRepeatsIt(t *testing.T) {
	probe := check.Func(func(context.Context, check.Target) check.Result { return passed })
	server := newServer("192.168.0.1", sharedCheck(probe))
	loop := newLoop()
	loop.load(config.Config{}, server)
	m := server.monitors[0]
	loop.queue.Remove(m)
	m.Fire(noon, noon)

	loop.load(config.Config{}, server)
	loop.finishedRuns[0]()

	if server.monitors[0] != m {
		t.Error("the reload replaced the monitor, want it reused")
	}
	if !m.isQueued() {
		t.Error("the check is not scheduled, want it to run again")
	}
	if m.Answered() {
		t.Error("the result from before the reload was counted, want it discarded")
	}
	if got := loop.set.limiter.running; got != 0 {
		t.Errorf("got %d running checks, want 0", got)
	}
}

func TestASharedMonitorStopsWithItsLastServer(t *testing.T) {
	first := newServer("192.168.0.1", tcpCheck())
	second := newServer("192.168.0.1", tcpCheck())
	loop := newLoop()
	loop.load(config.Config{}, first, second)

	loop.set.Release(first, first.monitors)
	if got := loop.queue.Len(); got != 1 {
		t.Errorf("got %d scheduled checks while one server is left, want 1", got)
	}

	loop.set.Release(second, second.monitors)
	if got := loop.queue.Len(); got != 0 {
		t.Errorf("got %d scheduled checks without servers, want 0", got)
	}
	if got := len(loop.set.all); got != 0 {
		t.Errorf("got %d monitors without servers, want 0", got)
	}
}

func TestTwoChecksWithOneIDKeepTheirOwnHistories(t *testing.T) {
	server := newServer("192.168.0.1", tcpCheck(), patientCheck())
	loop := newLoop()
	loop.load(config.Config{}, server)
	report(server.monitors[0], refused)
	report(server.monitors[1], passed)

	loop.load(config.Config{}, server)

	expect(t, "the first check", server.monitors[0].State(), stateDown)
	expect(t, "the second check", server.monitors[1].State(), stateUp)
}

func TestACheckThatIsAddedToADownServerNeedsOnlyOnePass(t *testing.T) {
	failing := tcpCheck()
	added := tcpCheck()
	added.ID = "added"
	added.Shared = false
	added.Limits.Rise = 2
	cautious := added
	cautious.Initial = model.InitialFullyDown
	tests := map[string]struct {
		declared []model.Check
		results  []check.Result
		want     model.State
	}{
		"before its first result":       {[]model.Check{added, failing}, nil, model.StateDown},
		"after a pass":                  {[]model.Check{added, failing}, []check.Result{passed}, model.StateUp},
		"after a failure of its own":    {[]model.Check{added, failing}, []check.Result{refused, passed}, model.StateDown},
		"in place of the failing check": {[]model.Check{added}, []check.Result{passed}, model.StateDown},
		"with an initial state":         {[]model.Check{cautious, failing}, []check.Result{passed}, model.StateDown},
	}
	for name, tt := range tests {
		loop := newLoop()
		server := newServer("192.168.0.1", failing)
		loop.load(config.Config{}, server)
		loop.set.Report(server.monitors[0], refused, noon)

		server.declared.Checks = tt.declared
		loop.set.Configure(config.Config{})
		done := loop.set.BeginAssign(true)
		m := loop.set.Assign(server, server.monitors, model.StateDown, noon)[0]
		done()
		for _, result := range tt.results {
			loop.set.Report(m, result, noon)
		}

		if got := m.State(); got != tt.want {
			t.Errorf("%s: the check is %v, want %v", name, got, tt.want)
		}
	}
}
