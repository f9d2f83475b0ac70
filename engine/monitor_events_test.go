package engine

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/monitor"
	"luavs/engine/tabletest"
)

// farmWith returns farm with changed checks.
func farmWith(change func(*model.Check)) model.Config {
	c := farm(passes)
	for i := range c.Services[0].Servers {
		change(&c.Services[0].Servers[i].Checks[0])
	}
	return c
}

// dueChecks returns the number of timers, without the deadlines of first decisions.
func dueChecks(l *loop) int {
	n := l.queue.Len()
	for _, s := range l.services.declared {
		if s.waits.firstResults.deadline.Index().Taken() {
			n--
		}
	}
	return n
}

func TestAReloadContinuesChecks(t *testing.T) {
	unchanged := func(*model.Check) {}
	for _, tt := range []struct {
		name   string
		change func(*model.Check)
		same   bool // the monitor goes on
		onTime bool // and is due at the same time
	}{
		{"nothing changed", unchanged, true, true},
		{"another probe of the same settings", func(c *model.Check) { c.Probe = always(checks.Result{}) }, true, true},
		{"other limits", func(c *model.Check) { c.Limits.Fall = 9 }, true, true},
		{"another pause", func(c *model.Check) { c.Schedule = model.Every(time.Hour) }, true, false},
		{"shared now", func(c *model.Check) { c.Shared = true }, true, true},
		{"another check", func(c *model.Check) { c.ID = "another" }, false, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := idleLoop(t.Context())
				l.activate(farmWith(unchanged))
				l.runCycle()
				s := l.services.declared[tabletest.VIP(1)]
				before := s.servers[0].Checks()[0]
				time.Sleep(time.Second)
				l.queue.Remove(before)
				l.monitors.Report(before, checks.Result{Outcome: checks.Pass, Reason: "first"}, time.Now())
				due := l.queue.When(before)
				l.activate(farmWith(tt.change))
				after := s.servers[0].Checks()[0]
				if same := after == before; same != tt.same || same == l.queue.When(before).IsZero() {
					t.Errorf("the same monitor: %v, due: %v, want %v", same, l.queue.When(before), tt.same)
				}
				if onTime := l.queue.When(after).Equal(due); onTime != tt.onTime {
					t.Errorf("due as before: %v, want %v", onTime, tt.onTime)
				}
				if after.State() != health.StateUp || dueChecks(l) != 2 {
					t.Errorf("health %v, %d monitors are due, want up and 2", after.State(), dueChecks(l))
				}
			})
		})
	}
}

// TestSharedChecksEndWithTheirLastServer removes servers from two services that share them, one by one.
func TestSharedChecksEndWithTheirLastServer(t *testing.T) {
	l := idleLoop(t.Context())
	config := sharingFarm(2, 2, tcpCheck(0))
	load := func(servers ...int) {
		c := config
		c.Services = nil
		for i, s := range config.Services {
			s.Servers = s.Servers[:servers[i]]
			c.Services = append(c.Services, s)
		}
		l.activate(c)
		l.runCycle()
	}
	for _, step := range []struct {
		servers  []int
		monitors int
	}{
		{[]int{2, 2}, 2},
		{[]int{1, 2}, 2},
		{[]int{2, 1}, 2},
		{[]int{1, 1}, 1},
		{[]int{0, 1}, 1},
		{[]int{0, 0}, 0},
		{[]int{2, 2}, 2},
	} {
		load(step.servers...)
		monitors := map[*monitor.Monitor]int{}
		for _, srv := range l.services.servers() {
			monitors[srv.Checks()[0]]++
		}
		for m, n := range monitors {
			if len(m.Servers()) != n || l.queue.When(m).IsZero() {
				t.Errorf("%v: the monitor of %d servers has %d, and is due %v",
					step.servers, n, len(m.Servers()), l.queue.When(m))
			}
		}
		if len(monitors) != step.monitors || dueChecks(l) != step.monitors {
			t.Errorf("%v: %d monitors, %d are due, want %d", step.servers, len(monitors), dueChecks(l), step.monitors)
		}
	}
}
