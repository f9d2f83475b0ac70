package policy_test

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// WithActivePolicy gives each policy the check "asked", which runs every second. It passes until a test calls
// FailChecks for a server, and then fails with the reason "told so".

func TestEventsReachTheHandlersOfThePolicyAndOfTheirVirtualServer(t *testing.T) {
	const src = `
		events = {}
		local function record_as(handler)
			return function(ev)
				local server = ev.server and ev.server.addr or "-"
				table.insert(events, table.concat({
					handler, ev.kind, server, ev.old or "-", ev.new or "-", ev.cause or "-", ev.reason or "-",
				}, " "))
			end
		end
		for _, kind in ipairs { "start", "reload", "up", "down" } do
			on(kind, record_as("global"))
		end
		on("change", function(ev) table.insert(events, ev.service.addr .. " " .. table.concat(ev.changes, ", ")) end)

		virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", on = { down = record_as("web") } }
		virtual_server "10.0.0.2:80" { check = asked, real_server "192.168.0.2:80" }`
	const sortedEvents = `table.sort(events); return table.concat(events, "\n")`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.RunLua(`events = {}`)
		l.FailChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)
		l.ExpectLua("after the first server has failed", sortedEvents, strings.Join([]string{
			"10.0.0.1:80 - tcp 10.0.0.1:80 -> 192.168.0.1:80",
			"global down 192.168.0.1:80 up down verdict told so",
			"web down 192.168.0.1:80 up down verdict told so",
		}, "\n"))

		l.RunLua(`events = {}`)
		l.PassChecks("192.168.0.1:80")
		l.FailChecks("192.168.0.2:80")
		l.Advance(3 * time.Second)
		events := l.Lua(sortedEvents)
		l.ExpectIn("after the first server has recovered", events, "global up 192.168.0.1:80 down up")
		l.ExpectIn("after the second server has failed", events, "global down 192.168.0.2:80 up down")
		l.ExpectNotIn("the handler of the other virtual server", events, "web")
	})
}

func TestTheFirstPolicyGetsStartAndItsSuccessorGetsReload(t *testing.T) {
	const src = `
		events = {}
		on("start", function(ev)
			table.insert(events, ev.kind .. " server=" .. tostring(ev.server) .. " text=" .. tostring(ev))
		end)
		on("reload", function(ev) table.insert(events, ev.kind) end)`
	const listEvents = `return table.concat(events, ", ")`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(time.Second)
		l.ExpectLua("events of the first policy", listEvents, "start server=nil text=start of the policy")

		l.Load(src)
		l.Advance(time.Second)
		l.ExpectLua("events of the second policy", listEvents, "reload")
	})
}

func TestHandlersRunInOrderForOneServerAndConcurrentlyForOthers(t *testing.T) {
	const src = `
		all_steps, first_server_steps = {}, {}
		local function record(ev, step)
			table.insert(all_steps, ev.server.ip .. " " .. ev.kind .. " " .. step)
			if ev.server.ip == "192.168.0.1" then table.insert(first_server_steps, ev.kind .. " " .. step) end
		end
		local function slow_handler(ev)
			record(ev, "begins")
			sleep("5s")
			record(ev, "ends")
		end
		on("down", slow_handler)
		on("up", slow_handler)
		virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(20 * time.Second)
		l.RunLua(`all_steps, first_server_steps = {}, {}`)

		// While the handler for the first server's failure sleeps, that server recovers and the second one fails.
		l.FailChecks("192.168.0.1:80")
		l.Advance(1500 * time.Millisecond)
		l.PassChecks("192.168.0.1:80")
		l.FailChecks("192.168.0.2:80")
		l.Advance(20 * time.Second)

		steps := l.Lua(`return table.concat(first_server_steps, ", ")`)
		l.Expect("steps for the first server", steps, "down begins, down ends, up begins, up ends")
		l.ExpectLua("second step of all", `return all_steps[2]`, "192.168.0.2 down begins")
	})
}

// Servers go up and down at random, and each handler sleeps for a random time, so events queue up behind handlers.
func TestEventsKeepTheirOrderUnderLoad(t *testing.T) {
	const src = `
		handled, violations = 0, 0
		local last_state = {}
		local function handle(ev)
			local ip = ev.server.ip
			-- The states of a server must alternate.
			if ev.new == last_state[ip] or ev.new == ev.old then violations = violations + 1 end
			last_state[ip] = ev.new

			-- No other handler for this server may run in the meantime.
			sleep(math.random() * 2)
			if ev.new ~= last_state[ip] then violations = violations + 1 end
			handled = handled + 1
		end
		on("up", handle)
		on("down", handle)

		local function coin_toss() return math.random() < 0.5 end
		local web = { check = check.lua { every = "1s", rise = 1, fall = 1, coin_toss } }
		for i = 1, 20 do web[i] = real_server("192.168.0." .. i .. ":80") end
		virtual_server "10.0.0.1:80" (web)`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(time.Minute)

		l.ExpectLua("violations of the order", `return violations`, "0")
		// Half of the 1,200 check results change the state of a server, on average.
		l.ExpectLua("more than 200 events were handled", `return handled > 200`, "true")
	})
}

func TestAnErrorInAHandlerIsLoggedAndTheNextOneRuns(t *testing.T) {
	const src = `
		runs = 0
		on("start", function() local x = nil; return x.y end)
		on("start", function() runs = runs + 1 end)`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(time.Second)

		l.ExpectLua("runs of the second handler", `return runs`, "1")
		l.ExpectIn("log", l.Logged.String(), `on(\"start\") at policy.lua:3`)
	})
}

func TestAHandlerCanCancelItself(t *testing.T) {
	const src = `
		runs = 0
		handler = on("down", function()
			runs = runs + 1
			if runs == 2 then handler:cancel() end
		end)
		virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80" }`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.ExpectLua("the handler as a string", `return tostring(handler)`, `on("down") at policy.lua:3`)

		for range 4 {
			l.Advance(3 * time.Second)
			l.FailChecks("192.168.0.1:80")
			l.Advance(3 * time.Second)
			l.PassChecks("192.168.0.1:80")
		}

		l.ExpectLua("runs after four failures", `return runs`, "2")
	})
}

func TestAnEventHasTheResultThatChangedTheServer(t *testing.T) {
	const src = `
		start_result, down_result = "no event", "no event"
		on("start", function(ev) start_result = ev.result end)
		on("down", function(ev) down_result = ev.result end)
		virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80" }`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.FailChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)

		l.ExpectLua("outcome", `return down_result.outcome`, "fail")
		l.ExpectLua("cause", `return down_result.cause`, "verdict")
		l.ExpectLua("reason", `return down_result.reason`, "told so")
		l.ExpectLua("it has a duration", `return down_result.took >= 0`, "true")
		l.ExpectLua("advice", `return down_result.advice`, "")
		l.ExpectLua("as a string", `return tostring(down_result)`, "fail: told so")
		l.ExpectLua("result of the event start", `return start_result`, "nil")
	})
}

// An error that repeats is logged when it begins, and the recovery is logged when it ends. Here a task and a job both
// fail for ten seconds and recover, and the job fails again later.
func TestARepeatedErrorIsLoggedOnceUntilItsCodeRecovers(t *testing.T) {
	const src = `
		ticks = 0
		every("1s", function() spawn(function() if ticks < 10 then error("task failed") end end) end)
		every("1s", function()
			ticks = ticks + 1
			if ticks < 10 or ticks > 20 then error("job failed") end
		end)`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(30 * time.Second)

		// If a failure lasts long enough, the line of its problem quotes the error too.
		l.ExpectLogged(`msg="policy.lua:3: task failed"`, 1)
		l.ExpectLogged(`msg="policy.lua:6: job failed"`, 2)
		l.ExpectLogged("recovered", 2)
	})
}

// A handler that is still running at the deadline is cancelled, which is not an error.
func TestStopRunsItsHandlersUntilTheDeadline(t *testing.T) {
	const src = `
		on("stop", function(ev) sleep("200ms") print("goodbye from " .. ev.kind) end)
		on("stop", function() sleep("1h") print("too late") end)`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		ctx, cancel := context.WithTimeout(l.Context(), time.Second)
		defer cancel()

		l.Policy.Stop(ctx)

		log := l.Logged.String()
		l.ExpectIn("log", log, "goodbye from stop")
		l.ExpectNotIn("log", log, "too late")
		l.ExpectNotIn("log", log, "ERROR")
	})
}

func TestADriftEventHasTheChangesMadeOutsideLuaVS(t *testing.T) {
	const src = `
		changes, changes_at_start = {}, "no event"
		on("start", function(ev) changes_at_start = #ev.drift end)
		on("drift", function(ev)
			for _, d in ipairs(ev.drift) do
				table.insert(changes, table.concat({ d.server, d.old, d.new, d.old_weight, d.new_weight, d.text }, "|"))
			end
		end)
		virtual_server "10.0.0.1:80" {
			scheduler = "rr",
			real_server "192.168.0.1:80" { weight = 3 },
			real_server "192.168.0.2:80",
		}`
	// The module ipvs bypasses the engine, as ipvsadm would.
	const changeTheKernel = `
		local web = ipvs.find { addr = "10.0.0.1:80" }
		web.scheduler = "sh"
		for _, dest in ipairs(web.dests) do
			if dest.addr == "192.168.0.1" then dest.weight = 9 else web:del_dest(dest) end
		end`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(time.Second)

		l.RunLua(changeTheKernel)
		l.Advance(6 * time.Second)

		l.ExpectLua("changes", `return table.concat(changes, "\n")`, strings.Join([]string{
			"|rr|sh|0|0|the service has sh, it had rr",
			"192.168.0.1:80|nat weight 3|nat weight 9|3|9|192.168.0.1:80 has nat weight 9, it had nat weight 3",
			"192.168.0.2:80|nat weight 1||1|0|192.168.0.2:80 was deleted, it had nat weight 1",
		}, "\n"))
		l.ExpectLua("number of changes in the event start", `return changes_at_start`, "0")
	})
}

// documentedEventFields returns the fields of each event according to the table in the manual. The first column of a
// row names one or more events, and the last column names their fields.
func documentedEventFields(t *testing.T) map[model.EventKind][]string {
	tableRow := regexp.MustCompile("(?m)^\\| (`\"[^|]*) \\|.*\\|([^|]*)\\|$")
	codeName := regexp.MustCompile("`\"?([a-z_]+)\"?`")
	namesIn := func(cell string) []string {
		var names []string
		for _, match := range codeName.FindAllStringSubmatch(cell, -1) {
			names = append(names, match[1])
		}
		return names
	}

	fields := map[model.EventKind][]string{}
	table := doctest.Snippet(t, "reference/events.md", "events")
	for _, row := range tableRow.FindAllStringSubmatch(table, -1) {
		firstCell, lastCell := row[1], row[2]
		for _, name := range namesIn(firstCell) {
			fields[model.EventKind(name)] = namesIn(lastCell)
		}
	}
	return fields
}

func TestTheReferenceSaysWhichEventHasWhichField(t *testing.T) {
	documented := documentedEventFields(t)

	for _, name := range slices.Concat(policy.PolicyEvents, policy.ServiceEvents) {
		kind := model.EventKind(name)
		got, found := documented[kind]
		if !found {
			t.Errorf("docs/reference/events.md has no row for %s, want one", kind)
			continue
		}
		if want := policy.EventFields(kind); !slices.Equal(got, want) {
			t.Errorf("docs/reference/events.md: %s has the fields %v, want %v", kind, got, want)
		}
	}
}

func TestEveryEventHasAReason(t *testing.T) {
	const src = `
		last_reason = {}
		local kinds = {
			"start", "reload", "up", "down", "change", "drift", "drained", "added", "removed",
			"quorum_lost", "quorum_gained", "quorum_found",
		}
		for _, kind in ipairs(kinds) do
			on(kind, function(ev) last_reason[kind] = ev.reason end)
		end
		web = virtual_server "10.0.0.1:80" {
			check = asked, policy = policy.standard {}, scheduler = "rr",
			real_server "192.168.0.1:80" { name = "w101" },
			real_server "192.168.0.2:80" { name = "w102" },
		}`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		expectReason := func(kind, want string) {
			l.Helper()
			l.ExpectLua("reason of "+kind, `return last_reason.`+kind, want)
		}

		l.Advance(3 * time.Second)
		expectReason("start", "the policy is active")
		expectReason("up", "its checks pass")
		expectReason("quorum_found", "2 of 2 up")

		l.FailChecks("192.168.0.1:80")
		l.FailChecks("192.168.0.2:80")
		l.Advance(3 * time.Second)
		expectReason("down", "told so")
		expectReason("quorum_lost", "0 of 2 up: w101 told so, w102 told so")

		l.PassChecks("192.168.0.1:80")
		l.RunLua(`web.servers[2]:maintenance "disks"`)
		l.Advance(3 * time.Second)
		expectReason("quorum_gained", "1 of 2 up; not up: w102 maintenance")

		l.RunLua(`web:add("192.168.0.3:80")`)
		l.Advance(3 * time.Second)
		expectReason("added", "added by luavs add or the policy's code")
		expectReason("change", "+ tcp 10.0.0.1:80 -> 192.168.0.3:80 nat weight 1")

		l.RunLua(`web:remove("192.168.0.3:80")`)
		l.RunLua(`ipvs.find { addr = "10.0.0.1:80" }.scheduler = "sh"`)
		l.Advance(6 * time.Second)
		expectReason("removed", "no longer added by luavs add or the policy's code")
		expectReason("drift", "the service has sh, it had rr")
		l.ExpectLua("drained has a reason", `return last_reason.drained ~= nil`, "true")
	})
}

func TestAHandlerThatFailsIsInTheStatusUntilItHasWorked(t *testing.T) {
	// Both handlers use ev.server, which the events about a quorum do not have.
	const src = `
		broken = true
		on("quorum_lost", function(ev)
			return broken and ev.service.name .. ev.server
		end)
		on("quorum_gained", function(ev) if broken then print(ev.server.name) end end)
		virtual_server "10.0.0.1:80" { check = asked, policy = policy.standard {}, real_server "192.168.0.1:80" }`
	lineOfError := map[string]int{"quorum_lost": 4, "quorum_gained": 6}

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		loseAndRegainQuorum := func() {
			l.FailChecks("192.168.0.1:80")
			l.Advance(3 * time.Second)
			l.PassChecks("192.168.0.1:80")
			l.Advance(3 * time.Second)
		}
		failures := func() string { return strings.Join(l.PolicyStatus().Failures, "\n") }
		l.Advance(3 * time.Second)
		l.Expect("failures before the events", failures(), "")

		loseAndRegainQuorum()
		got := failures()
		for kind, line := range lineOfError {
			l.ExpectIn("the handler", got, fmt.Sprintf("on(%q) at policy.lua:", kind))
			l.ExpectIn("the position of the error", got, fmt.Sprintf("policy.lua:%d: ", line))
			l.ExpectIn("the explanation", got, fmt.Sprintf("(the event %q has no server)", kind))
		}

		l.RunLua(`broken = false`)
		loseAndRegainQuorum()
		l.Expect("failures once the handlers have worked", failures(), "")
	})
}

func TestTheFailureOfAHandlerCanBeDismissed(t *testing.T) {
	const src = `
		on("down", function() error "no API" end)
		every("2s", function() error "no disk" end)
		virtual_server "10.0.0.1:80" { check = asked, real_server "192.168.0.1:80" }`
	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		open := func(name problem.Name) string {
			return strings.Join(problem.EvidenceOf(l.Status().Open, name), "\n")
		}
		for _, round := range []string{"the first failure", "the same failure again"} {
			l.PassChecks("192.168.0.1:80")
			l.Advance(5 * time.Second)
			l.FailChecks("192.168.0.1:80")
			l.Advance(5 * time.Second)
			l.ExpectIn(round, open(problem.FunctionFailed), "no API")

			dismissed, err := l.Engine.DismissWarnings(l.Context(), "")
			l.ExpectIn("dismissed", fmt.Sprint(dismissed, err), "no API")
			l.Expect("after the dismissal", open(problem.FunctionFailed), "")
			l.ExpectIn("the job, which can be retried", open(problem.JobFailed), "no disk")
		}
		l.Load(src)
		l.Expect("after a reload", open(problem.FunctionFailed), "")
	})
}
