package runtime_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
)

const stuckWarning = "job restart has kept it out for over an hour"

// withRestartJob runs f when a job with an interval and a body has just begun its first run.
func withRestartJob(t *testing.T, interval, body string, f func(l *policytest.Live)) {
	const policy = `
web = virtual_server "10.0.0.1:80" {
  check = check.lua { every = "1m", function() return true end },
  real_server "192.168.0.1:80", real_server "192.168.0.2:80",
}
runs = 0
local function hang() while true do sleep "10m" end end
local rolling = roll { service = web, hang }
every(%q, { name = "restart" }, function()
  local rs = web.servers[1]
  runs = runs + 1
  %s
end)`
	policytest.WithActivePolicy(t, fmt.Sprintf(policy, interval, body), func(l *policytest.Live) {
		for l.Lua("return runs") == "0" {
			l.Advance(time.Minute)
		}
		f(l)
	})
}

// leftOutWarnings returns the evidence of all problems of the kind server-left-out.
func leftOutWarnings(l *policytest.Live) (evidence string) {
	for _, p := range l.PolicyStatus().Services[0].Open {
		if p.Name == problem.ServerLeftOut {
			evidence += p.Evidence
		}
	}
	return evidence
}

func TestWhichLongRunsCountAsStuck(t *testing.T) {
	servertest.Slow(t)
	for name, c := range map[string]struct {
		interval, body string
		isStuck        bool
	}{
		"a drain":                  {"10m", `rs:drain() hang()`, true},
		"a maintenance":            {"1h", `rs:maintenance() hang()`, true},
		"a task's drain":           {"10m", `wait(spawn(function() rs:drain() end)) hang()`, true},
		"a roll":                   {"10m", `rolling()`, true},
		"no skipped run":           {"2h", `rs:drain() hang()`, true},
		"a task of an earlier run": {"10m", `if runs == 1 then rs:drain() spawn(hang) end`, true},

		"a loop":                         {"10m", `hang()`, false},
		"a loop with short drains":       {"10m", `while true do rs:drain() sleep "25m" rs:resume() end`, false},
		"a repeated drain":               {"10m", `while true do rs:drain() sleep "10m" end`, false},
		"a renewed drain":                {"10m", `while true do rs:drain { duration = "20m" } sleep "10m" end`, false},
		"an expired drain":               {"10m", `rs:drain { duration = "30m" } hang()`, false},
		"a drain with a longer duration": {"10m", `rs:drain { duration = "3h" } hang()`, false},
		"a drain of an earlier run":      {"10m", `if runs == 1 then rs:drain() else hang() end`, false},
	} {
		t.Run(name, func(t *testing.T) {
			withRestartJob(t, c.interval, c.body, func(l *policytest.Live) {
				l.Advance(55 * time.Minute)
				l.Expect("before an hour", leftOutWarnings(l), "")

				l.Advance(10 * time.Minute)
				if c.isStuck {
					l.ExpectIn("after an hour", leftOutWarnings(l), stuckWarning)
				} else {
					l.Expect("after an hour", leftOutWarnings(l), "")
				}
				l.ExpectLogged("level=ERROR", 0)
			})
		})
	}
}

func TestAnOperatorEndsTheWarningOfAStuckJob(t *testing.T) {
	servertest.Slow(t)
	for name, end := range map[string]func(l *policytest.Live){
		"resume": func(l *policytest.Live) { l.RunLua(`web.servers[1]:resume()`) },
		"dismiss": func(l *policytest.Live) {
			dismissed, err := l.Engine.DismissWarnings(l.Context(), "")
			l.ExpectIn("dismissed", fmt.Sprint(dismissed, err), stuckWarning)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withRestartJob(t, "10m", `rs:drain() hang()`, func(l *policytest.Live) {
				l.Advance(time.Hour)
				l.ExpectIn("at first", leftOutWarnings(l), stuckWarning)

				end(l)
				l.Advance(2 * time.Hour)
				l.Expect("afterwards", leftOutWarnings(l), "")
			})
		})
	}
}

func TestAJobWithinItsTimeoutIsNotStuck(t *testing.T) {
	const policy = `
local web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
every("10m", { name = "backup", timeout = "2h" }, function()
  web.servers[1]:drain()
  sleep "24h"
end)`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(90 * time.Minute)
		l.Expect("within the timeout", leftOutWarnings(l), "")

		l.Advance(45 * time.Minute)
		l.ExpectIn("after the timeout", leftOutWarnings(l), "job backup")
	})
}

func TestAJobThatRepeatsADrainDoesNotHideAStuckOne(t *testing.T) {
	const policy = `
local web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
every("10m", { name = "restart" }, function()
  web.servers[1]:drain()
  sleep "24h"
end)
every("25m", { name = "guard" }, function() web.servers[1]:drain() end)`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(80 * time.Minute)
		l.ExpectIn("after an hour", leftOutWarnings(l), stuckWarning)
	})
}

func TestAStuckJobThatHasClosedTheSiteIsReportedUntilThatIsDismissed(t *testing.T) {
	withRestartJob(t, "10m", `web:close() hang()`, func(l *policytest.Live) {
		l.Advance(65 * time.Minute)
		l.ExpectIn("after an hour", leftOutWarnings(l), "job restart has kept it closed for over an hour")

		dismissed, err := l.Engine.DismissWarnings(l.Context(), "")

		l.ExpectIn("dismissed", fmt.Sprint(dismissed, err), "it stays closed; job restart")
		l.Expect("afterwards", leftOutWarnings(l), "")
	})
}
