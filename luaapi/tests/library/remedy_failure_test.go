package library_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/internal/testkit/policytest"
)

// A remedy is an event handler that repairs a server. The tests in this file cover when a server that is down counts
// as failed, and so is repaired. A database replica, for example, is down for the virtual server that takes writes,
// but it is healthy: its check returns "standby". The check named asked is the mock check of WithActivePolicy.

func TestARemedyRepairsAReplicaOnlyOnceItHasFailed(t *testing.T) {
	// The primary is 192.168.0.1. The replica fails when the global dead becomes true.
	const template = `
dead, repairs = false, {}
local repair = remedy { max = 1, function(ev) repairs[#repairs + 1] = ev.server.ip .. " " .. ev.reason end }
on("down", %s)
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", real_server "192.168.0.2:80", %s }`
	roleDetections := map[string]string{
		"the check reports the role": `
			check = check.lua { every = "1s", fall = 1, function(rs)
			  if rs.ip == "192.168.0.1" then return true end
			  if dead then return false, "dead" end
			  return "standby", "replica"
			end },
			policy = policy.primary {}`,
		"a slow function reports the role": `
			check = check.lua { every = "1s", fall = 1, function(rs)
			  return rs.ip == "192.168.0.1", dead and "dead" or "replica"
			end },
			policy = policy.primary { standby = function() sleep(3) return not dead end }`,
	}
	handlers := map[string]string{
		"the remedy is the handler":    `repair`,
		"the handler calls the remedy": `function(ev) repair(ev) end`,
	}
	for detectionName, detection := range roleDetections {
		for handlerName, handler := range handlers {
			t.Run(detectionName+", and "+handlerName, func(t *testing.T) {
				policy := fmt.Sprintf(template, handler, detection)
				policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
					l.Advance(2 * time.Minute)
					l.Load(policy)
					l.Advance(time.Minute)
					l.Expect("history of the healthy replica", remedyHistory(l, "192.168.0.2"), "")

					l.RunLua(`dead = true`)
					l.Advance(20 * time.Second)
					expectRepairs(l, "after the replica has failed", "192.168.0.2 dead")
				})
			})
		}
	}
}

// A replica's check may fail only because its primary is gone, and restarting the replica would not help then.
func TestARemedySparesAReplicaUntilItsPrimaryHasBeenBackForAWhile(t *testing.T) {
	const policy = `
repairs = {}
on("down", remedy { max = 1, function(ev) repairs[#repairs + 1] = ev.server.name end })
virtual_server "10.0.0.1:80" {
  policy = policy.primary {},
  real_server "192.168.0.1:80" { name = "primary" },
  real_server "192.168.0.2:80" { name = "replica" },
  check = check.lua { every = "1s", fall = 1, function(rs)
    if rs.name == "primary" then return primary_works end
    return replica_works and "standby", "replica"
  end },
}
`
	const (
		bothWork = `primary_works, replica_works = true, true`
		bothFail = `primary_works, replica_works = false, false`
	)
	policytest.WithActivePolicy(t, policy+bothWork, func(l *policytest.Live) {
		l.Advance(10 * time.Second)

		l.RunLua(bothFail)
		l.Advance(50 * time.Second) // The primary's next attempts follow after one minute, and after three.
		expectRepairs(l, "while both fail", "primary")

		l.Load(policy + bothFail)
		l.Advance(2 * time.Minute)
		l.RunLua(`primary_works = true`)
		l.Advance(30 * time.Second)
		expectRepairs(l, "since the reload, while the replica may still reconnect", "primary")

		l.Advance(time.Minute)
		expectRepairs(l, "after the replica has had time to reconnect", "primary, replica")
	})
}

// Both checks begin to fail together, but the replica's has the lower fall, so the replica goes down first.
func TestARemedySparesAReplicaThatFailsBeforeItsPrimary(t *testing.T) {
	const policy = `
repairs, primary_works = {}, true
on("down", remedy { max = 1, function(ev) repairs[#repairs + 1] = ev.server.name end })
virtual_server "10.0.0.1:80" {
  policy = policy.primary {},
  real_server "192.168.0.1:80" {
    name = "primary",
    check = check.lua { every = "1s", fall = 9, function() return primary_works end },
  },
  real_server "192.168.0.2:80" {
    name = "replica",
    check = check.lua { every = "1s", fall = 3, function() return primary_works and "standby" end },
  },
}`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(10 * time.Second)

		l.RunLua(`primary_works = false`)
		l.Advance(time.Minute)

		expectRepairs(l, "after the primary has failed", "primary")
	})
}

// failAllThree is Lua code that makes the checks of all servers of remedyPolicy fail.
const failAllThree = `for n = 1, 3 do health["192.168.0." .. n .. ":80"] = false end `

// panicRemedyPolicy is like remedyPolicy, but its servers all stay in rotation while less than the threshold is up
// (panic mode). They then have clients although they are down. Each repair gets 30 seconds to take effect.
func panicRemedyPolicy(threshold, fields string) string {
	policy := remedyPolicy(`max = 1, grace = "30s", `+fields, "")
	withPanic := fmt.Sprintf(`check = asked, policy = policy.standard { panic = %q },`, threshold)
	return strings.Replace(policy, "check = asked,", withPanic, 1)
}

func TestARemedyRepairsServersWithClientsOneAfterAnother(t *testing.T) {
	const serviceWithoutPanic = `
virtual_server "10.0.0.2:80" {
  check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80", real_server "192.168.0.3:80",
}`
	tests := []struct {
		name, policy string
		// These are the wanted numbers of repairs, by the time since all servers began to fail.
		after4s, after20s, after50s int
	}{
		{
			name:    "the next repair waits for the grace period",
			policy:  panicRemedyPolicy("100%", ""),
			after4s: 1, after20s: 1, after50s: 2,
		},
		{
			name:    "clients in any virtual server count",
			policy:  serviceWithoutPanic + panicRemedyPolicy("100%", ""),
			after4s: 1, after20s: 1, after50s: 2,
		},
		{
			name:    "at_once allows more",
			policy:  panicRemedyPolicy("100%", "at_once = 2,"),
			after4s: 2, after20s: 2, after50s: 3,
		},
		{
			name:    "a recovery ends the grace period",
			policy:  panicRemedyPolicy("100%", "") + "repair_helps = true",
			after4s: 1, after20s: 3, after50s: 3,
		},
		{
			name:    "servers that respond wait without clients too",
			policy:  remedyPolicy("max = 1,", ""),
			after4s: 1, after20s: 1, after50s: 1,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, tt.policy, func(l *policytest.Live) {
				l.Advance(3 * time.Second)

				l.RunLua(failAllThree)

				l.Advance(4 * time.Second)
				expectRepairCount(l, "after 4s", tt.after4s)
				l.Advance(16 * time.Second)
				expectRepairCount(l, "after 20s", tt.after20s)
				l.Advance(30 * time.Second)
				expectRepairCount(l, "after 50s", tt.after50s)
			})
		})
	}
}

func TestARepairFromBeforeThePanicDelaysTheNextOne(t *testing.T) {
	policytest.WithActivePolicy(t, panicRemedyPolicy("50%", ""), func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.FailChecks("192.168.0.1:80")
		l.Advance(4 * time.Second)

		l.RunLua(failAllThree)
		l.Advance(15 * time.Second)

		expectRepairCount(l, "within the grace period of the first", 1)
	})
}

func TestTheGracePeriodOfARepairOutlastsAReload(t *testing.T) {
	policy := failAllThree + panicRemedyPolicy("100%", "")
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(5 * time.Second)

		l.Load(policy)
		l.Advance(15 * time.Second)

		expectRepairCount(l, "since the reload", 0)
	})
}

func TestAStandbyFunctionThatRaisesAnErrorForOneServerStillCountsForTheOthers(t *testing.T) {
	const policy = `
health["192.168.0.1:80"] = false
health["192.168.0.2:80"] = false
db = virtual_server "10.0.0.1:80" {
  check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80", real_server "192.168.0.3:80",
  policy = policy.primary { standby = function(rs) return assert(rs.ip == "192.168.0.2", "refused") end },
}`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(10 * time.Second)

		l.ExpectLua("the server with the error has failed", `return db.servers[1].failed`, "true")
		l.ExpectLua("the standby has failed", `return db.servers[2].failed`, "false")
	})
}

func TestARemedyEvaluatesOnlyIfAgainWhileTheServerIsDown(t *testing.T) {
	const fields = `max = 1, only_if = function() return allowed end,`
	policy := remedyPolicy(fields, `error("no route", 0)`) + `allowed = false`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.FailChecks("192.168.0.1:80")
		l.Advance(5 * time.Minute)

		l.RunLua(`allowed = true`)
		l.Advance(10 * time.Second)

		const want = `remedy_skipped: the remedy's only_if does not apply to it
remedy: attempt 1 of 1
remedy_failed: policy.lua:7: no route
remedy_waiting: unless it recovers, the remedy gives up at TIME`
		l.Expect("history", withoutTimes(remedyHistory(l, "192.168.0.1")), want)
	})
}

func TestANewOrResumedServerGetsAMinuteToStartBeforeItIsRepaired(t *testing.T) {
	const server = "192.168.0.4:80"
	policy := remedyPolicy("", "")
	arrivals := map[string]func(*policytest.Live){
		"added by an operator": func(l *policytest.Live) {
			l.Order(request.Command{Do: request.DoAdd, Server: server})
		},
		"declared by a reload": func(l *policytest.Live) {
			withServer := strings.Replace(policy, "check = asked,", `check = asked, real_server "`+server+`",`, 1)
			l.Load(withServer + `health["` + server + `"] = false`)
		},
		"resumed after maintenance": func(l *policytest.Live) {
			l.Order(request.Command{Do: request.DoAdd, Server: server})
			l.Order(request.Command{Do: request.DoMaintenance, Server: server})
			l.Advance(5 * time.Minute)
			l.Order(request.Command{Do: request.DoResume, Server: server})
		},
	}
	for name, arrive := range arrivals {
		t.Run(name, func(t *testing.T) {
			policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
				l.Advance(3 * time.Second)
				l.FailChecks(server)

				arrive(l)

				l.Advance(55 * time.Second)
				const want = "remedy_skipped: it was just added or resumed, and gets time to start"
				l.Expect("history within the first minute", remedyHistory(l, server), want)
				l.Advance(10 * time.Second)
				expectRepairs(l, "after the first minute", "server 4 at 0s")
			})
		})
	}
}

func TestARemedyFindsAFailureFromBeforeItWasDeclared(t *testing.T) {
	const (
		withoutRemedy   = `virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80" } `
		failFirstServer = `health["192.168.0.1:80"] = false`
	)
	policytest.WithActivePolicy(t, withoutRemedy+failFirstServer, func(l *policytest.Live) {
		l.Advance(10 * time.Second)

		l.Load(remedyPolicy("", "") + failFirstServer)
		l.Advance(10 * time.Second)

		expectRepairs(l, "after the reload", "server 1 at 0s")
	})
}

// twoPortPolicy returns a policy in which each machine serves the ports 80 and 443. Its remedy has the given fields,
// and records the number of each attempt in the list repairs.
func twoPortPolicy(fields string) string {
	return `
repairs = {}
on("down", remedy { ` + fields + ` backoff = "10s", at_once = 2, function(ev) repairs[#repairs + 1] = ev.attempt end })
virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
virtual_server "10.0.0.1:443" { check = asked, real_server "192.168.0.1:443", real_server "192.168.0.2:443" }
`
}

// Without the field per, each port has its own limits. The author may not have meant that, and so gets a hint.
func TestThePortsOfAMachineShareItsLimitsOnlyWithPerMachine(t *testing.T) {
	tests := []struct {
		name, fields, wantAttempts string
		wantHints                  int
	}{
		{name: "per machine", fields: `per = "machine",`, wantAttempts: "1, 2, 3"},
		{name: "per server", fields: `per = "server",`, wantAttempts: "1, 1, 2, 2, 3, 3"},
		{name: "by default", wantAttempts: "1, 1, 2, 2, 3, 3", wantHints: 1},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, twoPortPolicy(tt.fields), func(l *policytest.Live) {
				l.Advance(3 * time.Second)

				l.FailChecks("192.168.0.1:80", "192.168.0.1:443")
				l.Advance(3 * time.Minute)

				expectRepairs(l, "by attempt", tt.wantAttempts)
				l.ExpectCount("hints", len(l.Policy.Hints()), tt.wantHints)
				l.ExpectLogged("several ports of one machine", tt.wantHints)
			})
		})
	}
}

func TestEachPortOfAMachineHasItsAttemptsInTheHistoryOnce(t *testing.T) {
	policy := twoPortPolicy(`per = "machine", max = 1,`) + `health["192.168.0.1:80"] = false`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(time.Minute)

		l.Load(policy)
		l.Advance(time.Minute)

		const want = `remedy: attempt 1 of 1
remedy_skipped: it has given up after 1 attempt`
		const wantWithBackoff = `remedy: attempt 1 of 1
remedy_waiting: unless it recovers, the remedy gives up at TIME
remedy_skipped: it has given up after 1 attempt`
		l.Expect("history of port 80", withoutTimes(remedyHistory(l, "192.168.0.1:80")), wantWithBackoff)
		l.Expect("history of port 443", remedyHistory(l, "192.168.0.1:443"), want)
	})
}

func TestAMachineIsNotRepairedWhileAnOperatorHasDrainedOneOfItsPorts(t *testing.T) {
	policytest.WithActivePolicy(t, twoPortPolicy(`per = "machine", max = 1,`), func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.Order(request.Command{Do: request.DoDrain, Server: "192.168.0.1:80"})
		l.FailChecks("192.168.0.1:443")
		l.Advance(2 * time.Minute)
		const want = "remedy_skipped: 192.168.0.1:80 is on the same machine, and it is kept out by operator"
		l.Expect("history during the drain", remedyHistory(l, "192.168.0.1"), want)

		l.Order(request.Command{Do: request.DoResume, Server: "192.168.0.1:80"})
		l.Advance(time.Minute)
		expectRepairs(l, "by attempt, after the drain", "1")
	})
}

func TestARemedyWithRetryStartsOverAfterItsPeriod(t *testing.T) {
	const (
		fields        = `max = 2, within = "5m", backoff = "10s", retry = true,`
		recordAttempt = `repairs[#repairs] = repairs[#repairs] .. " #" .. ev.attempt`
	)
	policytest.WithActivePolicy(t, remedyPolicy(fields, recordAttempt), func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.FailChecks("192.168.0.1:80")
		l.Advance(8 * time.Minute)

		const want = "server 1 at 0s #1, server 1 at 10s #2, server 1 at 310s #1, server 1 at 320s #2"
		expectRepairs(l, "with their attempt numbers", want)
	})
}

func TestARemedyWithoutRetryGivesUpWhileTheServerStaysDown(t *testing.T) {
	const threeAttempts = "server 1 at 0s, server 1 at 10s, server 1 at 30s"
	policy := remedyPolicy(`max = 3, within = "5m", backoff = "10s",`, "")
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.FailChecks("192.168.0.1:80")
		l.Advance(3 * time.Minute)
		expectRepairs(l, "within the period", threeAttempts)
		l.ExpectLogged("remedy: run limit reached; giving up", 1)

		l.Advance(10 * time.Minute)
		expectRepairs(l, "two periods later", threeAttempts)
	})
}

func TestARemedyRepairsAHeldDownServerOnlyWhileItFailsItsChecks(t *testing.T) {
	const template = `
repairs = {}
on("down", remedy { max = 9, backoff = "10s", within = "24h", function(ev)
  repairs[#repairs + 1] = ev.kind
  health[ev.server.addr] = nil
end })
web = virtual_server "10.0.0.1:80" {
  check = %s, hold_down = { "1h", max = "1h" }, real_server "192.168.0.1:80",
}`
	checks := map[string]string{
		"one check":                       `asked`,
		"a spare check that always fails": `check.any { asked, check.lua { function() return false end } }`,
	}
	for name, check := range checks {
		t.Run(name, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(template, check), func(l *policytest.Live) {
				failAndWait := func() {
					l.FailChecks("192.168.0.1:80")
					l.Advance(3 * time.Minute)
				}
				l.Advance(10 * time.Second)

				failAndWait()
				failAndWait()
				l.ExpectLua("the server", `return web.servers[1].state, web.servers[1].held > 0`, "down true")
				expectRepairCount(l, "after two failures", 2)

				failAndWait()
				expectRepairCount(l, "after a failure during the hold-down", 3)
			})
		})
	}
}

func TestAForcedServerGetsNoRemedyEvenIfItIsDead(t *testing.T) {
	const policy = `
dead, repairs = false, {}
on("down", remedy { backoff = "10s", function(ev) repairs[#repairs + 1] = ev.attempt end })
web = virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80",
  check = check.lua { every = "1s", fall = 1, function(rs) return not (dead and rs.name == "web1"), "dead", "refused" end },
}`
	const describe = `local rs = web:find "web1" return tostring(rs.forced) .. " " .. rs.state .. " " .. rs.health`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.RunLua(`dead = true`)
		l.Advance(5 * time.Second)
		expectRepairs(l, "before the force", "1")

		l.Order(request.Command{Do: request.DoForce, Server: "web1", For: "3m"})
		l.Advance(2 * time.Minute)
		l.ExpectLua("during the force", describe, "true up down")
		expectRepairs(l, "during the force", "1")

		l.Advance(65 * time.Second)
		l.ExpectLua("after the force", describe, "false down down")
		l.ExpectLua("repairs after the force", `return #repairs`, "2")
	})
}
