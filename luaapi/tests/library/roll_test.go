package library_test

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/policy"
)

// This file tests the Lua function roll. Its job updates the servers of a virtual server one at a time: it drains a
// server, calls a function, resumes the server, and waits until it is healthy again.

// hourlyRollPolicy returns a policy that rolls the three servers of web at each full hour. The first two machines also
// serve the virtual server secure. The fields are added to the roll.
//
// The update function records each server for expectUpdates, and is controlled by these globals:
//
//	update_seconds  how long it takes
//	update_breaks   whether the server fails its check afterwards
//	update_raises   whether it raises an error
//
// The table health and the check function ask come from the fixture. A server fails its check while its entry in
// health is false, which both the update function and FailChecks can arrange. The checks run only every 15
// seconds, because these tests span hours of virtual time. That time starts at a full hour, so the first roll begins
// after 60 minutes.
func hourlyRollPolicy(fields string) string {
	return `
local mock = check.lua { every = "15s", rise = 1, fall = 1, ask }
web = virtual_server "10.0.0.1:80" { check = mock,
  real_server "192.168.0.1:80", real_server "192.168.0.2:80", real_server "192.168.0.3:80" }
secure = virtual_server "10.0.0.1:443" { check = mock,
  real_server "192.168.0.1:443", real_server "192.168.0.2:443" }

updates = {}
update_seconds, update_breaks, update_raises = 0, false, false
local function update(rs)
  updates[#updates + 1] = ("server %s (%d/%d up)"):format(rs.ip:sub(-1), #web:up(), #secure:up())
  health[rs.addr] = not update_breaks
  sleep(update_seconds)
  assert(not update_raises, "no such package")
end
cron("0 * * * *", roll { service = web, ` + fields + ` update })`
}

// expectUpdates compares the calls of the update function since the last load with want. "server 1 (2/1 up)" is an
// update of 192.168.0.1, during which two servers of web and one of secure were up.
func expectUpdates(l *policytest.Live, when, want string) {
	l.Helper()
	l.ExpectLua("updates "+when, `return table.concat(updates, ", ")`, want)
}

// completeRoll is what the update function records if all servers are healthy, and only web is rolled.
const completeRoll = "server 1 (2/2 up), server 2 (2/2 up), server 3 (2/2 up)"

func TestRollDrainsAMachineInAllGivenVirtualServers(t *testing.T) {
	policytest.WithActivePolicy(t, hourlyRollPolicy("also = { secure },"), func(l *policytest.Live) {
		l.Advance(90 * time.Minute)

		expectUpdates(l, "after one run", "server 1 (2/1 up), server 2 (2/1 up), server 3 (2/2 up)")
		l.ExpectLua("servers that are up afterwards", `return #web:up(), #secure:up()`, "3 2")
	})
}

func TestRollSkipsANilAmongItsVirtualServers(t *testing.T) {
	policytest.WithActivePolicy(t, hourlyRollPolicy("also = { nil, secure },"), func(l *policytest.Live) {
		l.Advance(90 * time.Minute)

		expectUpdates(l, "after one run", "server 1 (2/1 up), server 2 (2/1 up), server 3 (2/2 up)")
	})
}

// With one of three servers in maintenance, an update leaves only one in rotation.
func TestRollCountsAServerInMaintenanceAsOutAndDoesNotUpdateIt(t *testing.T) {
	servertest.Slow(t)
	tests := []struct{ name, fields, wantUpdates string }{
		{name: "nothing is updated if half must stay, as by default", wantUpdates: ""},
		{name: "one server must stay", fields: "keep = 1,", wantUpdates: "server 2 (1/2 up), server 3 (1/2 up)"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, hourlyRollPolicy(tt.fields), func(l *policytest.Live) {
				l.Advance(time.Minute)
				l.RunLua(`web.servers[1]:maintenance "bad disk"`)

				l.Advance(90 * time.Minute)

				expectUpdates(l, "after one run", tt.wantUpdates)
				l.ExpectLua("servers that are up afterwards", `return #web:up()`, "2")
			})
		})
	}
}

func TestRollRetriesTheServerAtWhichItStopped(t *testing.T) {
	servertest.Slow(t)
	tests := []struct{ fault, wantState string }{
		{fault: "update_breaks", wantState: "down"},
		{fault: "update_raises", wantState: "up"},
	}
	for _, tt := range tests {
		t.Run(tt.fault, func(t *testing.T) {
			policytest.WithActivePolicy(t, hourlyRollPolicy(""), func(l *policytest.Live) {
				const untilAfterSecondRun = 150 * time.Minute
				l.RunLua(tt.fault + ` = true`)

				l.Advance(untilAfterSecondRun)

				expectUpdates(l, "of two failed runs", "server 1 (2/2 up), server 1 (2/2 up)")
				l.ExpectLua("state of that server", `return web.servers[1].state`, tt.wantState)

				l.RunLua(tt.fault + ` = false`)
				l.RunLua(`updates = {}`)

				l.Advance(time.Hour)

				expectUpdates(l, "of the next run", completeRoll)
				l.ExpectLua("servers that are up afterwards", `return #web:up()`, "3")
			})
		})
	}
}

// The reload interrupts the update of the second server, and leaves that server broken. If the next run began with the
// first server, a bad release would take out two.
func TestRollBeginsWithAnUnhealthyServerAfterAReload(t *testing.T) {
	servertest.Slow(t)
	policytest.WithActivePolicy(t, hourlyRollPolicy(""), func(l *policytest.Live) {
		// The first update lasts from minute 60 to 70, and the second from then until minute 80.
		const (
			duringFirstUpdate  = 65 * time.Minute
			duringSecondUpdate = 75 * time.Minute
		)
		l.RunLua(`update_seconds = 600`)
		l.Advance(duringFirstUpdate)
		l.RunLua(`update_breaks = true`)
		l.Advance(duringSecondUpdate - duringFirstUpdate)
		expectUpdates(l, "before the reload", "server 1 (2/2 up), server 2 (2/2 up)")

		// The new policy has new globals, so the broken release and the broken server have to be set up again.
		l.Load(hourlyRollPolicy(""))
		l.RunLua(`update_breaks = true`)
		l.FailChecks("192.168.0.2:80")
		l.Advance(6 * time.Minute)
		l.ExpectLua("the second server, whose drain has ended", `return web.servers[2].state`, "down")

		l.Advance(time.Hour)
		expectUpdates(l, "of the next run", "server 2 (2/2 up)")
		l.ExpectLua("servers that are up afterwards", `return #web:up()`, "2")
	})
}

// Each update takes ten minutes, and the first server crashes five minutes after its update. With keep = 0, only that
// crash can stop the roll.
func TestRollStopsWhenAnUpdatedServerGoesDown(t *testing.T) {
	servertest.Slow(t)
	tests := []struct{ name, fields, crashing, wantUpdates string }{
		{
			name:        "in the rolled virtual server",
			crashing:    "192.168.0.1:80",
			wantUpdates: "server 1 (2/2 up), server 2 (2/2 up)",
		},
		{
			name:        "in another virtual server",
			fields:      "also = { secure },",
			crashing:    "192.168.0.1:443",
			wantUpdates: "server 1 (2/1 up), server 2 (2/1 up)",
		},
		{
			name:        "during the delay",
			fields:      `delay = "10m",`,
			crashing:    "192.168.0.1:80",
			wantUpdates: "server 1 (2/2 up)",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, hourlyRollPolicy("keep = 0,"+tt.fields), func(l *policytest.Live) {
				const fiveMinutesAfterFirstUpdate = 75 * time.Minute
				l.RunLua(`update_seconds = 600`)
				l.Advance(fiveMinutesAfterFirstUpdate)

				l.FailChecks(tt.crashing)
				l.Advance(40 * time.Minute)

				expectUpdates(l, "after the crash", tt.wantUpdates)
			})
		})
	}
}

// withoutCheckOfWeb removes the health check of the virtual server web from an hourlyRollPolicy.
func withoutCheckOfWeb(policy string) string {
	return strings.Replace(policy, `"10.0.0.1:80" { check = mock,`, `"10.0.0.1:80" {`, 1)
}

func TestRollRefusesServersWithoutChecks(t *testing.T) {
	policytest.WithActivePolicy(t, withoutCheckOfWeb(hourlyRollPolicy("")), func(l *policytest.Live) {
		l.Advance(90 * time.Minute)

		expectUpdates(l, "after one run", "")
		l.ExpectIn("the log", l.Logged.String(), "no health check would detect a broken release")
	})
}

func TestRollUpdatesServersWithoutChecksIfUncheckedIsSet(t *testing.T) {
	policytest.WithActivePolicy(t, withoutCheckOfWeb(hourlyRollPolicy("unchecked = true,")), func(l *policytest.Live) {
		l.Advance(90 * time.Minute)

		expectUpdates(l, "after one run", completeRoll)
	})
}

func TestRollReportsAllInvalidFieldsWhileThePolicyLoads(t *testing.T) {
	const source = `roll { service = "www", also = { 1 }, keep = "half", function() end }`

	policytest.ExpectLoadError(t, source, policy.Options{}, `"service"`, `"also"`, `"keep"`)
}

func TestARollWaitsForAnotherJobHoweverLongThatTakes(t *testing.T) {
	servertest.Slow(t)
	const second = `
after("61m", roll { service = web, function() updates[#updates + 1] = "second" end })`
	policytest.WithActivePolicy(t, hourlyRollPolicy("")+second, func(l *policytest.Live) {
		l.RunLua(`update_seconds = 1500`)
		l.Advance(150 * time.Minute)

		expectUpdates(l, "of two jobs", completeRoll+", second, second, second")
		l.ExpectLogged("roll: waiting for another roll", 1)
	})
}

func TestARollWaitsOnlyAnHourForACommandThatMayBeDead(t *testing.T) {
	servertest.Slow(t)
	const gaveUp = "gave up after waiting for an hour: another roll has drained 192.168.0.3:80"
	policytest.WithActivePolicy(t, rollOfFour("policy.standard {}", "5m"), func(l *policytest.Live) {
		l.Order(request.Command{Do: "claim", Service: "10.0.0.1:80", Owner: "roll-1"})
		l.Order(request.Command{Do: request.DoDrain, Server: "192.168.0.3:80", Owner: "roll-1", Grace: "1h"})
		l.Advance(time.Hour)
		l.ExpectLua("the result before the limit", `return result`, "running")

		l.Advance(2 * time.Minute)
		l.ExpectLua("the result after it", `return result:match "gave up[^;]*"`, gaveUp)
	})
}

func TestARollRefusesToRunBesideTheCommand(t *testing.T) {
	policytest.WithActivePolicy(t, hourlyRollPolicy("keep = 0,"), func(l *policytest.Live) {
		l.Order(request.Command{Do: request.DoDrain, Server: "192.168.0.3:80", Owner: "roll-1", Grace: "1h"})
		l.Advance(65 * time.Minute)

		expectUpdates(l, "beside luavs roll", "")
	})
}

// stoppedRoll describes the problem roll-stopped of the first virtual server, if it has that.
func stoppedRoll(l *policytest.Live) string {
	for _, p := range l.PolicyStatus().Services[0].Reported {
		if p.Name == problem.RollStopped {
			return p.Addr + ": " + p.Evidence
		}
	}
	return ""
}

// A roll updates servers one at a time. If it is interrupted, the operator must learn which server is half updated.
func TestACancelledRollIsAProblemUntilItsServerIsResumed(t *testing.T) {
	const policy = policytest.TwoServerWeb + `
cron("1 * * * *", { name = "nightly", timeout = "30m" }, roll { service = web, function() sleep "1h" end })`
	tests := []struct {
		name      string
		interrupt func(*policytest.Live)
		wantCause string
	}{
		{"cancelled", func(l *policytest.Live) { l.CancelWork("nightly") }, "cancelled by maria"},
		{"timed out", func(l *policytest.Live) { l.Advance(30 * time.Minute) }, "after 30m0s"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
				l.Advance(5 * time.Minute)
				l.Expect("problem during the roll", stoppedRoll(l), "")

				tt.interrupt(l)
				l.Advance(10 * time.Minute)
				problem := stoppedRoll(l)
				l.ExpectIn("server of the problem", problem, "192.168.0.1:80: ")
				l.ExpectIn("cause of the problem", problem, tt.wantCause)

				l.Order(request.Command{Do: request.DoResume, Server: "192.168.0.1:80"})
				l.Advance(time.Minute)
				l.Expect("problem after the resume", stoppedRoll(l), "")
			})
		})
	}
}

func TestARollWaitsForARepairThatHasBegun(t *testing.T) {
	const repair = `
on("down", remedy { function() sleep "3m" updates[#updates + 1] = "repaired" end })`
	policytest.WithActivePolicy(t, hourlyRollPolicy("")+repair, func(l *policytest.Live) {
		l.Advance(59 * time.Minute)
		l.FailChecks("192.168.0.1:80")
		l.Advance(10 * time.Minute)

		expectUpdates(l, "beside a remedy", "repaired, "+completeRoll)
	})
}

func TestARollCanWaitForSessions(t *testing.T) {
	policytest.WithActivePolicy(t, hourlyRollPolicy("sessions = true,"), func(l *policytest.Live) {
		l.RunLua(`update_seconds = 120`)
		l.Advance(61 * time.Minute)

		if m := l.PolicyStatus().Services[0].Servers[0].AdminState; m == nil || !m.Sessions {
			l.Errorf("got the drain %+v, want one that waits for sessions", m)
		}
	})
}

func TestAnEditedCopyOfTheStepsOfARollRuns(t *testing.T) {
	steps, err := policy.LibraryText("roll")
	if err != nil {
		t.Fatal(err)
	}
	const firstStep = "local name = machine[1].name"
	edited := strings.Replace(string(steps), firstStep, firstStep+` if #updates == 2 then return end`, 1)
	policytest.WithActivePolicy(t, hourlyRollPolicy("steps = (function() "+edited+" end)(),"), func(l *policytest.Live) {
		l.Advance(65 * time.Minute)

		expectUpdates(l, "of steps that end after two servers", "server 1 (2/2 up), server 2 (2/2 up)")
	})
}

// rollOfFour returns a policy that rolls four servers after a minute, and then sets the global result.
func rollOfFour(policy, timeout string) string {
	return `
local pool = virtual_server "10.0.0.1:80" {
  check = check.lua { every = "1s", rise = 1, fall = 1, ask }, policy = ` + policy + `,
  real_server "192.168.0.1:80", real_server "192.168.0.2:80", real_server "192.168.0.3:80", real_server "192.168.0.4:80" }
local job = roll { service = pool, keep = 0, timeout = "` + timeout + `", function() end }
result = "running"
after("1m", function()
  local ok, failure = pcall(job)
  result = ok and "complete" or failure
end)`
}

func TestRollAcceptsAHealthyBackupImmediately(t *testing.T) {
	policy := rollOfFour(`policy.standard { backups = { "192.168.0.4:80" } }`, "2s")
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(5 * time.Minute)

		l.ExpectLua("the result of the roll", `return result`, "complete")
	})
}

// Each replica must be healthy for three seconds, so they would exceed the timeout one after the other.
func TestRollWaitsForAllReplicasAtTheSameTime(t *testing.T) {
	policytest.WithActivePolicy(t, rollOfFour(`policy.primary {}`, "6s"), func(l *policytest.Live) {
		l.RunLua(`for n = 2, 4 do health["192.168.0." .. n .. ":80"] = "standby" end`)

		l.Advance(5 * time.Minute)

		l.ExpectLua("the result of the roll", `return result`, "complete")
	})
}
