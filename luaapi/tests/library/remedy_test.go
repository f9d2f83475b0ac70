package library_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/model/history"
	"luavs/internal/testkit/policytest"
)

// A remedy is an event handler that repairs a failed server, for example by restarting it. Its fields limit how often
// and for how many servers it runs. The check named asked is a mock that FailChecks and PassChecks control.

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
func expectRepairs(l *policytest.Live, what, want string) {
	l.Helper()
	l.ExpectLua("repairs "+what, `return table.concat(repairs, ", ")`, want)
}

// expectRepairCount compares the length of the Lua list repairs with want.
func expectRepairCount(l *policytest.Live, what string, want int) {
	l.Helper()
	l.ExpectLua("number of repairs "+what, `return #repairs`, fmt.Sprint(want))
}

// remedyHistory returns the entries of the event history about remedies for a server, as lines of "kind: reason".
func remedyHistory(l *policytest.Live, server string) string {
	var lines []string
	for _, entry := range l.Engine.History().Find(history.Query{Server: server}).Entries {
		kind := string(entry.Kind)
		if strings.HasPrefix(kind, string(history.Remedy)) {
			lines = append(lines, kind+": "+entry.Reason)
		}
	}
	return strings.Join(lines, "\n")
}

func TestARemedyForgetsItsRunsOnceTheServerWasHealthyForTheSettleTime(t *testing.T) {
	policy := remedyPolicy(`max = 2, backoff = "10s", settle = "1m",`, "")
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		failAndWait := func() {
			l.FailChecks("192.168.0.1:80")
			l.Advance(30 * time.Second)
		}
		l.Advance(3 * time.Second)
		l.RunLua(`repair_helps = true`)

		failAndWait()
		failAndWait()
		expectRepairCount(l, "after two failures", 2)

		failAndWait()
		expectRepairCount(l, "after a third failure", 2)

		l.PassChecks("192.168.0.1:80")
		l.Advance(2 * time.Minute)
		failAndWait()
		expectRepairCount(l, "after the server has settled and failed again", 3)
	})
}

func TestOnlyTheRunsWithinItsPeriodCountAgainstARemedy(t *testing.T) {
	policytest.WithActivePolicy(t, remedyPolicy(`max = 1, within = "10m", settle = "1h",`, ""), func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.RunLua(`repair_helps = true`)
		l.FailChecks("192.168.0.1:80")
		l.Advance(5 * time.Minute)

		l.FailChecks("192.168.0.1:80")
		l.Advance(4 * time.Minute)
		expectRepairCount(l, "after a second failure within the period", 1)

		l.PassChecks("192.168.0.1:80")
		l.Advance(2 * time.Minute)
		l.FailChecks("192.168.0.1:80")
		l.Advance(time.Minute)
		expectRepairCount(l, "after a failure outside the period", 2)
	})
}

func TestAtOnceLimitsConcurrentRepairs(t *testing.T) {
	tests := []struct{ limit, wantSecondStart string }{
		{limit: `at_once = 1`, wantSecondStart: "30s"},
		{limit: `at_once = 2`, wantSecondStart: "0s"},
	}
	for _, tt := range tests {
		t.Run(tt.limit, func(t *testing.T) {
			policytest.WithActivePolicy(t, remedyPolicy(tt.limit+`, max = 1, grace = 0,`, `sleep("30s")`), func(l *policytest.Live) {
				l.Advance(3 * time.Second)

				l.FailChecks("192.168.0.1:80", "192.168.0.2:80")
				l.Advance(2 * time.Minute)

				expectRepairCount(l, "of two servers", 2)
				// Either server may be first, so only the time is compared.
				_, secondStart, _ := strings.Cut(l.Lua(`return repairs[2]`), " at ")
				l.Expect("start of the second repair", secondStart, tt.wantSecondStart)
			})
		})
	}
}

func TestAServerThatRecoversWhileItWaitsIsNotRepaired(t *testing.T) {
	policytest.WithActivePolicy(t, remedyPolicy(`at_once = 1,`, `sleep("30s")`), func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.FailChecks("192.168.0.1:80")
		l.Advance(2 * time.Second)
		l.FailChecks("192.168.0.2:80")
		l.Advance(2 * time.Second)

		l.RunLua(`repair_helps = true`)
		l.PassChecks("192.168.0.2:80")
		l.Advance(5 * time.Minute)

		expectRepairs(l, "at the end", "server 1 at 0s")
	})
}

func TestOnlyIfSelectsTheServersThatARemedyRepairs(t *testing.T) {
	const fields = `only_if = function(ev) return ev.server.ip == "192.168.0.2" end, max = 1,`
	policytest.WithActivePolicy(t, remedyPolicy(fields, ""), func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.FailChecks("192.168.0.1:80", "192.168.0.2:80")
		l.Advance(5 * time.Minute)

		expectRepairs(l, "after both have failed", "server 2 at 0s")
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
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.FailChecks("192.168.0.2:80")
		l.Advance(time.Minute)
		expectRepairs(l, "while the other server is up", "192.168.0.2")

		l.FailChecks("192.168.0.1:80")
		l.Advance(time.Minute)
		expectRepairs(l, "while both are down", "192.168.0.2")
		l.ExpectMembers("while both are down", "192.168.0.1:80*1")

		l.PassChecks("192.168.0.2:80")
		l.Advance(time.Minute)
		expectRepairs(l, "after the other server has recovered", "192.168.0.2, 192.168.0.1")
	})
}

func TestAServerIsNotRepairedWhileItIsDrainedBehindAnotherVIP(t *testing.T) {
	policy := remedyPolicy(`max = 1,`, "") + `
shop = virtual_server "10.0.0.2:80" { name = "shop", real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.RunLua(`assert(shop:find("192.168.0.1:80"):drain())`)
		l.FailChecks("192.168.0.1:80")
		l.Advance(time.Minute)
		expectRepairs(l, "during the drain", "")
		l.ExpectIn("history", remedyHistory(l, "192.168.0.1"), "it is also in another virtual server, where it is kept out by")

		l.RunLua(`assert(shop:find("192.168.0.1:80"):resume())`)
		l.Advance(time.Minute)
		expectRepairs(l, "after the drain", "server 1 at 0s")
	})
}

func TestARepairThatRaisesAnErrorCountsAsARun(t *testing.T) {
	policy := remedyPolicy(`max = 2, backoff = "10s",`, `error("no such host")`)
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.FailChecks("192.168.0.1:80")
		l.Advance(5 * time.Minute)

		expectRepairs(l, "at the end", "server 1 at 0s, server 1 at 10s")
		l.ExpectIn("log", l.Logged.String(), "no such host")
	})
}

func TestARemedyForALostQuorumRunsOnce(t *testing.T) {
	const policy = `
repairs = {}
on("quorum_lost", remedy { function(ev) repairs[#repairs + 1] = ev.kind end })
virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", policy = policy.standard {} }`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.FailChecks("192.168.0.1:80")
		l.Advance(10 * time.Minute)

		expectRepairCount(l, "after ten minutes", 1)
	})
}

func TestEachAddressOrFirewallMarkHasItsOwnCountOfRunsForALostQuorum(t *testing.T) {
	const policy = `
repairs = {}
on("quorum_lost", remedy { function(ev) repairs[#repairs + 1] = ev.service.addr or ev.service.name sleep "10s" end })
local function farm(fields)
  fields[1], fields.check, fields.policy = real_server "192.168.0.1:80", asked, policy.standard {}
  return fields
end
virtual_server(farm { name = "mark1", fwmark = 1 })
virtual_server(farm { name = "mark2", fwmark = 2 })
virtual_server "10.0.0.1:80" (farm { name = "tcp" })
virtual_server "10.0.0.1:80" (farm { name = "udp", protocol = "udp" })`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.FailChecks("192.168.0.1:80")
		l.Advance(15 * time.Minute) // The second protocol waits, because one program may still be starting.

		l.RunLua(`table.sort(repairs)`)
		expectRepairs(l, "after 15 minutes", "10.0.0.1:80, 10.0.0.1:80, mark1, mark2")
		l.ExpectLogged("run=1 server=10.0.0.1:80\n", 1)
		l.ExpectLogged("run=2 server=10.0.0.1:80\n", 1)
	})
}

func TestARemedyThatSkipsOneProtocolStillRepairsTheOther(t *testing.T) {
	const policy = `
repairs = {}
on("quorum_lost", remedy {
  function(ev) repairs[#repairs + 1] = ev.service.name end,
  only_if = function(ev) return ev.service.name == "udp" end,
})
virtual_server "10.0.0.1:53" { name = "tcp", check = asked, real_server "192.168.0.1:53", policy = policy.standard {} }
virtual_server "10.0.0.1:53" {
  name = "udp", protocol = "udp", check = asked, real_server "192.168.0.2:53", policy = policy.standard {},
}`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.FailChecks("192.168.0.1:53")
		l.Advance(time.Minute)

		l.FailChecks("192.168.0.2:53")
		l.Advance(10 * time.Minute)

		expectRepairs(l, "after ten minutes", "udp")
	})
}

func TestARemedyCountsTheRunsThatEarlierReleasesHaveSaved(t *testing.T) {
	const template = `
repairs = {}
on("quorum_lost", remedy { function(ev) repairs[#repairs + 1] = ev.attempt end })
virtual_server %s check = asked, real_server "192.168.0.1:80", policy = policy.standard {} }`
	for name, opening := range map[string]string{
		"10.0.0.1:80":                    `"10.0.0.1:80" {`,
		"virtual_server tcp 10.0.0.1:80": `"10.0.0.1:80" {`,
		"firewall mark":                  `{ fwmark = 1,`,
	} {
		policytest.WithActivePolicy(t, fmt.Sprintf(template, opening), func(l *policytest.Live) {
			l.Advance(3 * time.Second)
			l.RunLua(`store.set("remedy/1/` + name + `", { runs = { os.time() }, rest_until = 0, expires = os.time() + 3600 })`)

			l.FailChecks("192.168.0.1:80")
			l.Advance(time.Minute)

			expectRepairs(l, "after a run for "+name, "2")
		})
	}
}

func TestARemedyWhoseAttemptsOutlastItsPeriodGetsAHint(t *testing.T) {
	const hint = "may never give up"
	hints := map[string]string{
		`max = 5, backoff = "5m",`: hint,
		`max = 7,`:                 hint,
		`backoff = "15m",`:         hint,
		`backoff = "14m",`:         "",
		`max = 6,`:                 "",
		`max = 5, backoff = "5m", within = "2h",`: "",
		`max = 5, backoff = "5m", retry = true,`:  "",
		`max = math.huge,`:                        "",
	}
	for fields, want := range hints {
		t.Run(fields, func(t *testing.T) {
			policytest.WithActivePolicy(t, remedyPolicy(fields, ""), func(l *policytest.Live) {
				policytest.ExpectHint(l.T, l.Policy, want)
			})
		})
	}
}

// Each load empties the policy's list of repairs, while the remedy's own count must survive.
func TestTheRunLimitAndTheSettleTimeOfARemedySpanReloads(t *testing.T) {
	policy := remedyPolicy(`max = 2, backoff = "10s", settle = "10m",`, "") + `repair_helps = true`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		failAndWait := func() {
			l.FailChecks("192.168.0.1:80")
			l.Advance(time.Minute)
		}
		l.Advance(3 * time.Second)

		failAndWait()
		expectRepairCount(l, "before the reload", 1)

		l.Load(policy)
		l.Advance(time.Minute)
		failAndWait()
		failAndWait()
		expectRepairCount(l, "of two failures after the reload", 1)

		l.Load(policy)
		l.Advance(15 * time.Minute)
		failAndWait()
		expectRepairCount(l, "after another reload and the settle time", 1)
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
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(5 * time.Second)

		l.FailChecks("192.168.0.1:80")
		l.Advance(1500 * time.Millisecond)
		l.FailChecks("192.168.0.2:80")
		l.Advance(5 * time.Second)

		expectRepairs(l, "after both have failed", "192.168.0.1, 192.168.0.2")
	})
}

func TestAReloadDuringTheBackoffNeitherLosesNorHastensTheNextRepair(t *testing.T) {
	policy := remedyPolicy(`max = 3, backoff = "1m",`, "")
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.FailChecks("192.168.0.1:80")
		l.Advance(30 * time.Second)
		expectRepairs(l, "before the reload", "server 1 at 0s")

		l.Load(policy + `health["192.168.0.1:80"] = false`)
		l.Advance(20 * time.Second)
		expectRepairs(l, "during the rest of the backoff", "")

		l.Advance(20 * time.Second)
		expectRepairs(l, "after the backoff", "server 1 at 0s")

		// The backoff doubles, so a fourth run would come six minutes after the second.
		l.Advance(7 * time.Minute)
		expectRepairs(l, "after the remedy has given up", "server 1 at 0s, server 1 at 120s")
	})
}

func TestAFailedRepairIsInTheStatusUntilOneSucceeds(t *testing.T) {
	const misspeltField = `if not repair_helps then print(ev.service.nme) end`
	policytest.WithActivePolicy(t, remedyPolicy(`max = 2, backoff = "1m",`, misspeltField), func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.FailChecks("192.168.0.1:80")
		l.Advance(10 * time.Second)
		failures := strings.Join(l.PolicyStatus().Failures, "\n")
		l.ExpectIn("failures", failures, `remedy at policy.lua:4 failed: 192.168.0.1:80: policy.lua:`)

		l.RunLua(`repair_helps = true`)
		l.Advance(2 * time.Minute)
		l.ExpectCount("failures after a successful repair", len(l.PolicyStatus().Failures), 0)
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
			policy := endlessRepairPolicy(pool, `ev.server:maintenance("repair")`)
			policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
				l.Advance(10 * time.Second)
				l.ExpectLua("state during the repair", serverState, "maintenance")

				l.Load(endlessRepairPolicy(pool, ""))
				l.Advance(10 * time.Second)
				l.ExpectLua("state after the reload", serverState, "down")
			})
		})
	}
}

func TestARepairThatAReloadInterruptsRunsAgain(t *testing.T) {
	for _, pool := range poolDeclarations {
		t.Run(pool, func(t *testing.T) {
			policy := endlessRepairPolicy(pool, "")
			policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
				l.Advance(10 * time.Second)

				l.Load(policy)
				l.Advance(2 * time.Minute)

				expectRepairCount(l, "after the reload", 1)
			})
		})
	}
}
