package control

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/ipvstest"
)

// A monitor runs one check and holds its state. Servers with the same address and the same check can share a monitor.

// scheduledMonitors counts the timers of a loop that belong to monitors. The only other timers in these tests limit
// how long a service waits for its first results.
func scheduledMonitors(l *loop) int {
	n := l.queue.Len()
	for _, s := range l.services.declared {
		if w := s.waits.firstResults; w != nil && !w.hasExpired() {
			n--
		}
	}
	return n
}

func TestAReloadKeepsTheMonitorAndScheduleOfAnUnchangedCheck(t *testing.T) {
	unchanged := func(*model.Check) {}
	tests := []struct {
		name            string
		change          func(*model.Check)
		wantSameMonitor bool
		wantSameDueTime bool
	}{
		{"nothing changes", unchanged, true, true},
		{"a new probe with the same ID", func(c *model.Check) { c.Probe = fails }, true, true},
		{"another fall", func(c *model.Check) { c.Limits.Fall = 9 }, true, true},
		{"the check becomes shared", func(c *model.Check) { c.Shared = true }, true, true},
		{"another interval", func(c *model.Check) { c.Schedule = schedule.Every(time.Hour) }, true, false},
		{"another ID", func(c *model.Check) { c.ID = "another" }, false, false},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := idleLoop(t.Context())
				l.activate(farmWith(unchanged))
				l.runCycle()
				web := l.services.declared[ipvstest.VIP(1)]
				before := web.roster.Listed()[0].Checks()[0]

				// Simulate a run that passes, which takes the monitor out of the queue until its result arrives.
				time.Sleep(time.Second)
				l.queue.Remove(before)
				l.monitors.Report(before, check.Result{Outcome: check.Pass, Reason: "first"}, time.Now())
				dueBefore := l.queue.When(before)

				l.activate(farmWith(tt.change))

				after := web.roster.Listed()[0].Checks()[0]
				if got := after == before; got != tt.wantSameMonitor {
					t.Errorf("the server has the same monitor: got %v, want %v", got, tt.wantSameMonitor)
				}
				if got := !l.queue.When(before).IsZero(); got != tt.wantSameMonitor {
					t.Errorf("the old monitor is scheduled: got %v, want %v", got, tt.wantSameMonitor)
				}
				if got := l.queue.When(after).Equal(dueBefore); got != tt.wantSameDueTime {
					t.Errorf("the next run is due at the same time: got %v, want %v", got, tt.wantSameDueTime)
				}
				if got := after.State(); got != model.StateUp {
					t.Errorf("the check is %v, want up", got)
				}
				if got := scheduledMonitors(l); got != 2 {
					t.Errorf("got %d scheduled monitors, want one for each of 2 servers", got)
				}
			})
		})
	}
}

func TestASharedMonitorRunsAsLongAsAnyServiceHasItsServer(t *testing.T) {
	l := idleLoop(t.Context())

	// Each step is a reload. It says how many of the same two servers the first and the second service have.
	steps := []struct{ inFirst, inSecond, wantMonitors int }{
		{2, 2, 2},
		{1, 2, 2},
		{2, 1, 2},
		{1, 1, 1},
		{0, 1, 1},
		{0, 0, 0},
		{2, 2, 2},
	}
	for _, tt := range steps {
		config := sharingFarm(2, 2, tcpCheck(0))
		config.Services[0].Servers = config.Services[0].Servers[:tt.inFirst]
		config.Services[1].Servers = config.Services[1].Servers[:tt.inSecond]

		l.activate(config)
		l.runCycle()

		users := map[*monitor.Monitor]int{}
		for _, srv := range l.services.servers() {
			users[srv.Checks()[0]]++
		}
		for m, want := range users {
			if got := len(m.Servers()); got != want {
				t.Errorf("%+v: a monitor knows %d servers, want the %d that use it", tt, got, want)
			}
			if l.queue.When(m).IsZero() {
				t.Errorf("%+v: a monitor has no next run, want one", tt)
			}
		}
		if got := len(users); got != tt.wantMonitors {
			t.Errorf("%+v: got %d monitors in use, want %d", tt, got, tt.wantMonitors)
		}
		if got := scheduledMonitors(l); got != tt.wantMonitors {
			t.Errorf("%+v: got %d scheduled monitors, want %d", tt, got, tt.wantMonitors)
		}
	}
}
