package runtime_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/policytest"
)

// The work of a policy is its Lua functions that are running or pending: jobs, timers, event handlers, tasks and
// remedies (functions that repair a server). The status lists the work, and an operator can cancel each piece by its
// name or its position in the file. The check named asked is the mock check of WithActivePolicy.

// busyPolicy starts work of each kind. Tests refer to the work by the line numbers in the comments.
const busyPolicy = `
cron("10 * * * * *", { name = "nightly" }, function()
  pcall(sleep, "1h")                                    -- line 3
end)
after("1m", function() print "too late" end)            -- line 5
on("up", function() end)                                -- line 6
on("down", function()                                   -- line 7
  wait(spawn(function()                                 -- line 8
    coroutine.wrap(function() sleep "1h" end)()         -- line 9
  end))
end)
window { name = "w", cron = "TZ=UTC @daily", duration = "1h", enter = function() sleep "1h" end } -- line 12

-- Cancelled timers are not work.
every("1h", function() end):cancel()
after("1h", print):cancel()

virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`

// withBusyPolicy runs f with busyPolicy, 30 seconds after midnight. A server has gone down and up again by then, so
// the handler for down is running, and the handler for up waits behind it.
func withBusyPolicy(t *testing.T, f func(l *policytest.Live)) {
	t.Helper()
	policytest.WithActivePolicy(t, "", func(l *policytest.Live) {
		l.Load(busyPolicy)
		l.Advance(5 * time.Second)
		l.FailChecks("192.168.0.1:80")
		l.Advance(5 * time.Second)
		l.PassChecks("192.168.0.1:80")
		l.Advance(20 * time.Second)
		f(l)
	})
}

func TestTheStatusHasAllWork(t *testing.T) {
	// The age of the handler for down depends on when the check ran, so its last digit is open.
	want := regexp.MustCompile(`^after policy.lua:5, , due in 30s
handler policy.lua:12, enter of window w, waiting at policy.lua:12 for 30s
handler policy.lua:6, up of 192.168.0.1:80, queued
handler policy.lua:7, down of 192.168.0.1:80, waiting at policy.lua:8 for 2\ds
job nightly, , waiting at policy.lua:3 for 20s
task policy.lua:8, , waiting at policy.lua:9 for 2\ds$`)
	withBusyPolicy(t, func(l *policytest.Live) {
		got := l.DescribeWork()

		if !want.MatchString(got) {
			l.Errorf("got\n%s\nwant a match for\n%s", got, want)
		}
	})
}

func TestTheStatusSaysWhenAWindowEndsAndNextBegins(t *testing.T) {
	withBusyPolicy(t, func(l *policytest.Live) {
		status := l.Status()

		window := status.Windows()[0]
		l.Expect("time until its end", window.Until.Sub(status.Now).String(), "59m30s")
		l.Expect("time until its next start", window.Next.Sub(status.Now).String(), "23h59m30s")
	})
}

func TestAnOperatorCancelsEachKindOfWorkOnce(t *testing.T) {
	names := []string{"policy.lua:5", "policy.lua:6", "policy.lua:7", "policy.lua:8", "policy.lua:12", "nightly"}
	withBusyPolicy(t, func(l *policytest.Live) {
		for _, name := range names {
			l.CancelWork(name)
			l.Advance(0)

			_, err := l.Engine.CancelWork(l.Context(), request.Job{Name: name, By: "maria"})
			want := fmt.Sprintf("nothing named %q is running or pending", name)
			l.ExpectIn("the error of a second cancellation", fmt.Sprint(err), want)
		}

		l.Expect("remaining work", l.DescribeWork(), "")
		const (
			timerEntry = "after policy.lua:5 cancelled, by maria: it was due in 30s"
			jobEntry   = "cancelled by maria; it was waiting at policy.lua:3"
		)
		l.ExpectIn("history of the timer", l.DescribeEntries(history.JobCancelled), timerEntry)
		l.ExpectIn("history of the job", l.DescribeEntries(history.JobInterrupted), jobEntry)

		// Cancelling a run of the job leaves its schedule in place, but the cancelled timer never fires.
		l.Advance(time.Minute)
		l.ExpectIn("work a minute later", l.DescribeWork(), "job nightly")
		l.ExpectLogged("too late", 0)
	})
}

func TestAReloadReportsWhatItCancels(t *testing.T) {
	withBusyPolicy(t, func(l *policytest.Live) {
		l.Load(`limits { reload_grace = 0 }`)

		for _, line := range []string{"3", "5", "6", "8", "9", "12"} {
			l.ExpectIn("log", l.Logged.String(), "policy.lua:"+line)
			l.ExpectIn("history", l.DescribeEntries(history.JobInterrupted), "policy.lua:"+line)
		}
	})
}

func TestAReloadReportsTwentyCancelledFunctionsAndCountsTheRest(t *testing.T) {
	policytest.WithActivePolicy(t, `for i = 1, 100 do after(i, print) end`, func(l *policytest.Live) {
		l.Load("")

		l.ExpectIn("history", l.DescribeEntries(history.JobInterrupted), "80 functions were running or pending")
	})
}

// A remedy also has internal tasks that watch its servers. Those must not appear in the status.
func TestOnlyTheRepairOfARemedyIsWork(t *testing.T) {
	const policy = policytest.TwoServerWeb + `
on("down", remedy { function()
  sleep "1h"
end })`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(5 * time.Minute)
		l.Expect("work while all servers are up", l.DescribeWork(), "")

		l.FailChecks("192.168.0.1:80")
		l.Advance(time.Minute)
		withoutAge, _, _ := strings.Cut(l.DescribeWork(), " for ")
		l.Expect("work during a repair", withoutAge, "remedy policy.lua:2, 192.168.0.1:80, waiting at policy.lua:3")
	})
}

func TestACancelledRepairEndsItsDrainAndIsRetried(t *testing.T) {
	const policy = policytest.TwoServerWeb + `
on("down", remedy { backoff = "1m", function(ev) ev.server:drain() sleep "1h" end })`
	const serverState = `return web.servers[1].state`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(5 * time.Minute)
		l.FailChecks("192.168.0.1:80")
		l.Advance(time.Minute)
		l.ExpectLua("state during the repair", serverState, "draining")

		l.CancelWork("policy.lua:2")
		l.Advance(time.Second)
		l.ExpectLua("state after the cancellation", serverState, "down")
		l.Expect("problems", l.ProblemsNamed(problem.FunctionFailed), "")
		l.ExpectIn("history", l.DescribeEntries(history.RemedyFailed), "an operator has cancelled it")

		l.Advance(2 * time.Minute)
		l.ExpectLua("state during the next repair", serverState, "draining")
	})
}

// Each owner has one drain or maintenance on a server. When the timed drain expires, the earlier maintenance is
// therefore gone too, unless the drain had another owner.
func TestADrainReplacesOnlyTheMaintenanceOfTheSameOwner(t *testing.T) {
	const policy = `web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }`
	tests := []struct{ name, drainOptions, wantState string }{
		{"the same owner", `{ duration = "1s" }`, "up"},
		{"another owner", `{ duration = "1s", owner = "breaker" }`, "maintenance"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
				l.RunLua(`web.servers[1]:maintenance()`)

				l.RunLua(`web.servers[1]:drain ` + tt.drainOptions)
				l.Advance(time.Minute)

				l.ExpectLua("state", `return web.servers[1].state`, tt.wantState)
			})
		})
	}
}

// In each case the reload is requested 30 seconds after the policy was loaded, with a deadline of ten minutes.
func TestAReloadWaitsOnlyForRunningWorkAndNotForEver(t *testing.T) {
	const deadline = 10 * time.Minute
	tests := []struct {
		name, policy string
		wantDelay    time.Duration
	}{
		{
			name:      "not for a pending timer",
			policy:    `local function tick() after(1, tick) end tick()`,
			wantDelay: 0,
		},
		{
			name:      "not for a task",
			policy:    `after(1, function() spawn(sleep, "1h") end)`,
			wantDelay: 0,
		},
		{
			name:      "for a timer's function until it has run for a minute",
			policy:    `after(1, function() sleep "1h" end)`,
			wantDelay: 31 * time.Second,
		},
		{
			name:      "for a handler until it has run for a minute",
			policy:    `on("reload", function() sleep "1h" end)`,
			wantDelay: 30 * time.Second,
		},
		{
			name:      "for a job until the deadline",
			policy:    `cron("10 * * * * *", function() sleep "1h" end)`,
			wantDelay: deadline,
		},
		{
			name: "not for a job that starts after the request",
			policy: `cron("10 * * * * *", function() sleep "49.5s" end)
				cron("40 * * * * *", function() sleep "49.5s" end)`,
			wantDelay: 30 * time.Second,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, "", func(l *policytest.Live) {
				l.Load(tt.policy)
				l.Advance(30 * time.Second)

				requested := time.Now()
				l.Policy.DelayReload(requested.Add(deadline))
				for l.Policy.DelaysReload() && time.Since(requested) < time.Hour {
					l.Advance(time.Second)
				}

				l.Expect("delay", time.Since(requested).String(), tt.wantDelay.String())
			})
		})
	}
}

// Of the three drains, the first has ended and the second will expire, so only the third needs an operator.
func TestCancelledWorkNamesTheServersThatItLeavesDrained(t *testing.T) {
	const policy = `after(1, function()
  for _, rs in ipairs(web.servers) do rs:drain() end
  web.servers[1]:resume()
  web.servers[2]:drain { duration = "1h" }
  sleep "1h"
end)
web = virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80", real_server "192.168.0.2:80", real_server "192.168.0.3:80",
}`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(time.Minute)

		cancelled := l.CancelWork("policy.lua:1")

		l.Expect("servers left drained", strings.Join(cancelled.KeepsOut, ", "), "192.168.0.3:80 in tcp 10.0.0.1:80")
	})
}
