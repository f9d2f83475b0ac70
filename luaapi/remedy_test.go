package luaapi

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/journal"
)

// A remedy is an event handler that repairs a failed server, for example by restarting it. Its fields limit how often
// and for how many servers it runs. The check named asked is a mock that failChecks and passChecks control.

// remedyPolicy returns a policy with the servers 192.168.0.1 to 192.168.0.3, and a remedy with the given fields. The
// remedy is declared in line 4. It records each run for expectRepairs, and then runs body, which is in line 7. While
// the global repair_helps is true, each run makes the server's check pass again.
func remedyPolicy(fields, body string) string {
	return `
repairs, repair_helps = {}, false
local first_run
on("down", remedy { ` + fields + ` function(ev)
  first_run = first_run or os.time()
  repairs[#repairs + 1] = ("server %s at %ds"):format(ev.server.ip:sub(-1), os.time() - first_run)
  ` + body + `
  if repair_helps then health[ev.server.addr] = nil end
end })
virtual_server "10.0.0.1:80" {
  check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80", real_server "192.168.0.3:80",
}
`
}

// expectRepairs compares the Lua list repairs with want. For remedyPolicy, the list has the runs since the last load,
// timed from the first of them: "server 1 at 0s, server 1 at 10s".
func (l *live) expectRepairs(what, want string) {
	l.Helper()
	l.expectLua("repairs "+what, `return table.concat(repairs, ", ")`, want)
}

// expectRepairCount compares the length of the Lua list repairs with want.
func (l *live) expectRepairCount(what string, want int) {
	l.Helper()
	l.expectLua("number of repairs "+what, `return #repairs`, fmt.Sprint(want))
}

// remedyHistory returns the entries of the event history about remedies for a server, as lines of "kind: reason".
func (l *live) remedyHistory(server string) string {
	var lines []string
	for _, entry := range l.engine.Journal().Find(journal.Query{Server: server}).Entries {
		kind := string(entry.Kind)
		if strings.HasPrefix(kind, string(journal.Remedy)) {
			lines = append(lines, kind+": "+entry.Reason)
		}
	}
	return strings.Join(lines, "\n")
}

func TestARemedyForgetsItsRunsOnceTheServerWasHealthyForTheSettleTime(t *testing.T) {
	withActivePolicy(t, remedyPolicy(`max = 2, backoff = "10s", settle = "1m",`, ""), func(l *live) {
		failAndWait := func() {
			l.failChecks("192.168.0.1:80")
			l.advance(30 * time.Second)
		}
		l.advance(3 * time.Second)
		l.run(`repair_helps = true`)

		failAndWait()
		failAndWait()
		l.expectRepairCount("after two failures", 2)

		failAndWait()
		l.expectRepairCount("after a third failure", 2)

		l.passChecks("192.168.0.1:80")
		l.advance(2 * time.Minute)
		failAndWait()
		l.expectRepairCount("after the server has settled and failed again", 3)
	})
}

func TestOnlyTheRunsWithinItsPeriodCountAgainstARemedy(t *testing.T) {
	withActivePolicy(t, remedyPolicy(`max = 1, within = "10m", settle = "1h",`, ""), func(l *live) {
		l.advance(3 * time.Second)
		l.run(`repair_helps = true`)
		l.failChecks("192.168.0.1:80")
		l.advance(5 * time.Minute)

		l.failChecks("192.168.0.1:80")
		l.advance(4 * time.Minute)
		l.expectRepairCount("after a second failure within the period", 1)

		l.passChecks("192.168.0.1:80")
		l.advance(2 * time.Minute)
		l.failChecks("192.168.0.1:80")
		l.advance(time.Minute)
		l.expectRepairCount("after a failure outside the period", 2)
	})
}

func TestAtOnceLimitsConcurrentRepairs(t *testing.T) {
	tests := []struct{ limit, wantSecondStart string }{
		{limit: `at_once = 1`, wantSecondStart: "30s"},
		{limit: `at_once = 2`, wantSecondStart: "0s"},
	}
	for _, tt := range tests {
		t.Run(tt.limit, func(t *testing.T) {
			withActivePolicy(t, remedyPolicy(tt.limit+`, max = 1,`, `sleep("30s")`), func(l *live) {
				l.advance(3 * time.Second)

				l.failChecks("192.168.0.1:80", "192.168.0.2:80")
				l.advance(2 * time.Minute)

				l.expectRepairCount("of two servers", 2)
				// Either server may be first, so only the time is compared.
				_, secondStart, _ := strings.Cut(l.lua(`return repairs[2]`), " at ")
				l.expect("start of the second repair", secondStart, tt.wantSecondStart)
			})
		})
	}
}

func TestAServerThatRecoversWhileItWaitsIsNotRepaired(t *testing.T) {
	withActivePolicy(t, remedyPolicy(`at_once = 1,`, `sleep("30s")`), func(l *live) {
		l.advance(3 * time.Second)
		l.failChecks("192.168.0.1:80")
		l.advance(2 * time.Second)
		l.failChecks("192.168.0.2:80")
		l.advance(2 * time.Second)

		l.run(`repair_helps = true`)
		l.passChecks("192.168.0.2:80")
		l.advance(5 * time.Minute)

		l.expectRepairs("at the end", "server 1 at 0s")
	})
}

func TestOnlyIfSelectsTheServersThatARemedyRepairs(t *testing.T) {
	const fields = `only_if = function(ev) return ev.server.ip == "192.168.0.2" end, max = 1,`
	withActivePolicy(t, remedyPolicy(fields, ""), func(l *live) {
		l.advance(3 * time.Second)

		l.failChecks("192.168.0.1:80", "192.168.0.2:80")
		l.advance(5 * time.Minute)

		l.expectRepairs("after both have failed", "server 2 at 0s")
	})
}

// Because of minimum_up, the last server stays in rotation although it is down. A repair would cut off its clients.
func TestTheOnlyServerInRotationGetsNoRemedy(t *testing.T) {
	const policy = `
repairs = {}
on("down", remedy { backoff = "10s", max = 1, function(ev) repairs[#repairs + 1] = ev.server.ip end })
virtual_server "10.0.0.1:80" {
  check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80",
  policy = policy.standard { minimum_up = 1 },
}`
	withActivePolicy(t, policy, func(l *live) {
		l.advance(3 * time.Second)

		l.failChecks("192.168.0.2:80")
		l.advance(time.Minute)
		l.expectRepairs("while the other server is up", "192.168.0.2")

		l.failChecks("192.168.0.1:80")
		l.advance(time.Minute)
		l.expectRepairs("while both are down", "192.168.0.2")
		l.expectMembers("while both are down", "192.168.0.1:80*1")

		l.passChecks("192.168.0.2:80")
		l.advance(time.Minute)
		l.expectRepairs("after the other server has recovered", "192.168.0.2, 192.168.0.1")
	})
}

func TestARepairThatRaisesAnErrorCountsAsARun(t *testing.T) {
	withActivePolicy(t, remedyPolicy(`max = 2, backoff = "10s",`, `error("no such host")`), func(l *live) {
		l.advance(3 * time.Second)

		l.failChecks("192.168.0.1:80")
		l.advance(5 * time.Minute)

		l.expectRepairs("at the end", "server 1 at 0s, server 1 at 10s")
		l.expectIn("log", l.logged.String(), "no such host")
	})
}

func TestARemedyForALostQuorumRunsOnce(t *testing.T) {
	const policy = `
repairs = {}
on("quorum_lost", remedy { function(ev) repairs[#repairs + 1] = ev.kind end })
virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", policy = policy.standard {} }`
	withActivePolicy(t, policy, func(l *live) {
		l.advance(3 * time.Second)

		l.failChecks("192.168.0.1:80")
		l.advance(10 * time.Minute)

		l.expectRepairCount("after ten minutes", 1)
	})
}

// Each load empties the policy's list of repairs, while the remedy's own count must survive.
func TestTheRunLimitAndTheSettleTimeOfARemedySpanReloads(t *testing.T) {
	policy := remedyPolicy(`max = 2, backoff = "10s", settle = "10m",`, "") + `repair_helps = true`
	withActivePolicy(t, policy, func(l *live) {
		failAndWait := func() {
			l.failChecks("192.168.0.1:80")
			l.advance(time.Minute)
		}
		l.advance(3 * time.Second)

		failAndWait()
		l.expectRepairCount("before the reload", 1)

		l.load(policy)
		l.advance(time.Minute)
		failAndWait()
		failAndWait()
		l.expectRepairCount("of two failures after the reload", 1)

		l.load(policy)
		l.advance(15 * time.Minute)
		failAndWait()
		l.expectRepairCount("after another reload and the settle time", 1)
	})
}

// When the second server goes down, it remains the only one in rotation until the slow policy function has returned.
// The remedy must repair it after that decision, instead of skipping it for good.
func TestTheServerThatFailsLastIsRepairedOnceItLeavesTheRotation(t *testing.T) {
	const policy = `
repairs = {}
on("down", remedy { backoff = "10m", at_once = 2, function(ev) repairs[#repairs + 1] = ev.server.ip end })
virtual_server "10.0.0.1:80" {
  check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80",
  policy = function(vs) sleep("300ms") return vs:up() end,
}`
	withActivePolicy(t, policy, func(l *live) {
		l.advance(5 * time.Second)

		l.failChecks("192.168.0.1:80")
		l.advance(1500 * time.Millisecond)
		l.failChecks("192.168.0.2:80")
		l.advance(5 * time.Second)

		l.expectRepairs("after both have failed", "192.168.0.1, 192.168.0.2")
	})
}

func TestAReloadDuringTheBackoffNeitherLosesNorHastensTheNextRepair(t *testing.T) {
	policy := remedyPolicy(`max = 3, backoff = "1m",`, "")
	withActivePolicy(t, policy, func(l *live) {
		l.advance(3 * time.Second)
		l.failChecks("192.168.0.1:80")
		l.advance(30 * time.Second)
		l.expectRepairs("before the reload", "server 1 at 0s")

		l.load(policy + `health["192.168.0.1:80"] = false`)
		l.advance(20 * time.Second)
		l.expectRepairs("during the rest of the backoff", "")

		l.advance(20 * time.Second)
		l.expectRepairs("after the backoff", "server 1 at 0s")

		// The backoff doubles, so a fourth run would come six minutes after the second.
		l.advance(7 * time.Minute)
		l.expectRepairs("after the remedy has given up", "server 1 at 0s, server 1 at 120s")
	})
}

func TestAFailedRepairIsInTheStatusUntilOneSucceeds(t *testing.T) {
	const misspeltField = `if not repair_helps then print(ev.service.nme) end`
	withActivePolicy(t, remedyPolicy(`max = 2, backoff = "1m",`, misspeltField), func(l *live) {
		l.advance(3 * time.Second)

		l.failChecks("192.168.0.1:80")
		l.advance(10 * time.Second)
		failures := strings.Join(l.policyStatus().Failures, "\n")
		l.expectIn("failures", failures, `remedy at policy.lua:4 failed: 192.168.0.1:80: policy.lua:`)

		l.run(`repair_helps = true`)
		l.advance(2 * time.Minute)
		l.expectCount("failures after a successful repair", len(l.policyStatus().Failures), 0)
	})
}

// poolDeclarations are the two ways to declare servers. A monitor checks its servers, but sends them no traffic.
var poolDeclarations = []string{`virtual_server "10.0.0.1:80"`, `monitor "databases"`}

// endlessRepairPolicy returns a policy whose first server is down. Its remedy runs body, and then sleeps for an hour.
func endlessRepairPolicy(poolDeclaration, body string) string {
	return `
health["192.168.0.1:80"] = false
repairs = {}
on("down", remedy { backoff = "1m", function(ev)
  repairs[#repairs + 1] = ev.server.ip
  ` + body + `
  sleep("1h")
end })
pool = ` + poolDeclaration + ` { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`
}

func TestAReloadEndsTheMaintenanceThatAnInterruptedRepairHasSet(t *testing.T) {
	const serverState = `return pool:find("192.168.0.1:80").state`
	for _, pool := range poolDeclarations {
		t.Run(pool, func(t *testing.T) {
			withActivePolicy(t, endlessRepairPolicy(pool, `ev.server:maintenance("repair")`), func(l *live) {
				l.advance(10 * time.Second)
				l.expectLua("state during the repair", serverState, "maintenance")

				l.load(endlessRepairPolicy(pool, ""))
				l.advance(10 * time.Second)
				l.expectLua("state after the reload", serverState, "down")
			})
		})
	}
}

func TestARepairThatAReloadInterruptsRunsAgain(t *testing.T) {
	for _, pool := range poolDeclarations {
		t.Run(pool, func(t *testing.T) {
			policy := endlessRepairPolicy(pool, "")
			withActivePolicy(t, policy, func(l *live) {
				l.advance(10 * time.Second)

				l.load(policy)
				l.advance(2 * time.Minute)

				l.expectRepairCount("after the reload", 1)
			})
		})
	}
}
