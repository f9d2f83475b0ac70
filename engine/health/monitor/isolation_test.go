package monitor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// newLoopOfServers returns a loop with servers that have passed at noon.
func newLoopOfServers(count int) *fakeLoop {
	var servers []*fakeServer
	for i := range count {
		servers = append(servers, newServer(fmt.Sprintf("192.168.0.%d", i+1), tcpCheck()))
	}
	rule := model.Isolation{Hosts: 3, Services: 2, Hold: time.Minute}
	loop := newLoop()
	loop.load(config.Config{Services: make([]model.Service, len(servers)), Isolation: rule}, servers...)

	for _, m := range loop.set.all {
		loop.set.Report(m, passed, noon)
	}
	return loop
}

// newIsolatedLoop returns a loop with four servers that pass at noon, and then time out one after the other. The first
// two go down, and the third begins isolation.
func newIsolatedLoop() *fakeLoop {
	loop := newLoopOfServers(4)
	for i, m := range loop.set.all {
		loop.set.Report(m, timedOut, noon.Add(time.Duration(i+1)*time.Second))
	}
	return loop
}

func TestIsolationBeginsWhenEnoughHostsAreSilent(t *testing.T) {
	loop := newIsolatedLoop()

	if got := len(loop.isolationChanges); got != 1 {
		t.Fatalf("got %d changes of isolation, want 1", got)
	}
	want := IsolationChange{Isolated: true, LastReply: noon, At: noon.Add(3 * time.Second)}
	if got := loop.isolationChanges[0]; got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := loop.set.all[3].State(); got != model.StateUp {
		t.Errorf("a server that timed out during isolation is %v, want up", got)
	}
}

func TestFailuresThatLedToIsolationCanBeReverted(t *testing.T) {
	m := newIsolatedLoop().set.all[0]

	since := m.RevertFailures(noon)

	if want := noon.Add(time.Second); !since.Equal(want) {
		t.Errorf("the outage began at %v, want %v", since, want)
	}
	if got := m.State(); got != model.StateUp {
		t.Errorf("the check is %v, want up", got)
	}
}

func TestARefusedConnectionEndsIsolation(t *testing.T) {
	loop := newIsolatedLoop()

	loop.set.Report(loop.set.all[0], refused, noon.Add(time.Minute))

	if got := len(loop.isolationChanges); got != 2 {
		t.Fatalf("got %d changes of isolation, want 2", got)
	}
	if got := loop.isolationChanges[1]; got.Isolated {
		t.Errorf("got %+v, want the end of isolation", got)
	}
}

// isolationOf returns the config of newIsolatedLoop with another rule.
func isolationOf(rule model.Isolation) config.Config {
	return config.Config{Services: make([]model.Service, 4), Isolation: rule}
}

func TestTheFirstReplyIsReportedEvenIfFailuresCountAgain(t *testing.T) {
	longerHold := model.Isolation{Hosts: 3, Services: 2, Hold: time.Hour}
	tests := []struct {
		name        string
		stopHolding func(*Set)
	}{
		{"the hold expires", func(s *Set) { s.isolation.holdTimer.Run(noon.Add(time.Minute)) }},
		{"a reload changes the rule", func(s *Set) { s.Configure(isolationOf(longerHold)) }},
		{"a reload disables the detection", func(s *Set) { s.Configure(isolationOf(model.Isolation{})) }},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			loop := newIsolatedLoop()
			tt.stopHolding(loop.set)
			if !loop.set.HasGivenUpIsolation() {
				t.Error("the isolation is over before any reply, want it to last")
			}
			loop.isolationChanges = nil
			repliedAt := noon.Add(time.Hour)

			loop.set.Report(loop.set.all[0], passed, repliedAt)
			loop.set.Report(loop.set.all[1], passed, repliedAt.Add(time.Second))

			// The failures have counted, so LastReply must leave the owner none to revert.
			want := []IsolationChange{{LastReply: repliedAt, At: repliedAt}}
			if got := loop.isolationChanges; !slices.Equal(got, want) {
				t.Errorf("got %+v, want %+v", got, want)
			}
		})
	}
}

// Without the time of the last reply, the owner would also revert the failures of servers that died long ago.
func TestANewRuleKeepsTheTimeOfTheLastReply(t *testing.T) {
	loop := newIsolatedLoop()
	loop.isolationChanges = nil
	loop.set.Configure(isolationOf(model.Isolation{Hosts: 3, Services: 2, Hold: time.Hour}))
	timedOutAt := noon.Add(10 * time.Second)

	loop.set.Report(loop.set.all[3], timedOut, timedOutAt)

	want := []IsolationChange{{Isolated: true, LastReply: noon, At: timedOutAt}}
	if got := loop.isolationChanges; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestTheProblemCountsTheSilenceFromTheLastReply(t *testing.T) {
	loop := newIsolatedLoop()

	got := loop.set.Problem(noon.Add(10 * time.Second))

	if want := "no server has responded for 10s,"; !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want it to begin with %q", got, want)
	}
}

func TestSilentServersBeginAnotherHoldUntilAnotherHasRespondedTwiceInARow(t *testing.T) {
	type results = []check.Result
	tests := []struct {
		name string

		// The fifth server has these results before and after the second timeouts of the other four.
		before, after results
		wantHold      bool
	}{
		{name: "it keeps responding", before: results{passed, passed}},
		{name: "it responds once, while the link is up for a moment", before: results{passed}, wantHold: true},
		{name: "it was silent too", before: results{timedOut, passed}, wantHold: true},
		{name: "it becomes silent", before: results{passed, passed}, after: results{timedOut}, wantHold: true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			loop := newLoopOfServers(5)
			now := noon
			report := func(result check.Result, monitors ...*Monitor) {
				for _, m := range monitors {
					now = now.Add(time.Second)
					loop.set.Report(m, result, now)
				}
			}
			four, fifth := loop.set.all[:4], loop.set.all[4]
			report(timedOut, four...)
			for _, result := range tt.before {
				report(result, fifth)
			}
			for _, m := range four {
				m.RevertFailures(noon)
			}

			report(timedOut, four...)
			for _, result := range tt.after {
				report(result, fifth)
			}

			if got := loop.set.IsIsolated(); got != tt.wantHold {
				t.Errorf("isolated is %v, want %v", got, tt.wantHold)
			}
		})
	}
}

func TestARareCheckDoesNotKeepAnIgnoredFailureUntilItsNextRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loop := newLoopOfServers(4)
		all := loop.set.all
		for _, m := range all {
			m.check.Schedule = schedule.Once(time.Now().Add(24 * time.Hour))
			m.restartSchedule(time.Now())
			loop.set.Report(m, passed, time.Now())
			m.scheduledAt = time.Now()
		}
		loop.set.isolation.lastReply = time.Now()
		loop.set.isolation.steadySince = time.Time{}
		time.Sleep(time.Second)

		for _, m := range all {
			loop.set.Report(m, timedOut, time.Now())
		}
		all[0].RevertFailures(time.Now().Add(-time.Second))

		for _, m := range []*Monitor{all[0], all[3]} {
			expect(t, "the failure is ignored", m.ResultIgnored(), true)
			if wait := time.Until(loop.queue.When(m)); wait > time.Minute {
				t.Errorf("the next run is in %v, want it soon", wait)
			}
		}
	})
}
