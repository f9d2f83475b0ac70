package language_test

import (
	"testing"
	"time"

	"luavs/engine/model/history"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/bind/misuse"
)

func TestACaughtFailureIsAString(t *testing.T) {
	const policy = objectsPolicy + `function fail() try(nil, "refused") end`
	expectObjectValues(t, policy, map[string]string{
		`select(2, pcall(fail)):upper()`:                              "REFUSED",
		`json.encode { pcall(fail) }`:                                 `[false,"refused"]`,
		`select(2, xpcall(fail, type))`:                               "string",
		`"a " .. select(2, coroutine.resume(coroutine.create(fail)))`: "a refused",
		`"a " .. select(2, pcall(coroutine.wrap(fail)))`:              "a refused",
	})
}

func TestACheckThatPassesOnACaughtFailureKeepsItsCause(t *testing.T) {
	for ending, want := range map[string]string{
		`error(err)`:                            "fail refused",
		`pcall(try, nil, "another") error(err)`: "fail refused",
		`try(ok, err)`:                          "fail refused",
		`return ok, err`:                        "fail refused",
		`return ok, err, "status"`:              "fail status",
		`error("bug: " .. err)`:                 "unknown script",
	} {
		src := `web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", check = check.lua { function()
			local ok, err = pcall(try, nil, "no answer", "refused") ` + ending + ` end } }`
		policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
			l.Advance(15 * time.Second)
			l.ExpectLua(ending, `local c = web.servers[1].checks[1] return c.outcome .. " " .. c.cause`, want)
		})
	}
}

func TestOnlyTheProgrammersErrorIsLoggedAndOnlyOnce(t *testing.T) {
	for call, want := range map[string]int{
		`store.set("ports", { [80] = true })`:         1,
		`store.set("least", math.huge)`:               1,
		`json.encode { print }`:                       1,
		`metrics.gauge("g"):set(1, { ["a b"] = "" })`: 1,
		`web:add "192.168.0.7:0"`:                     1,
		`web:remove "192.168.0.1:80"`:                 1,
		`web:remove "192.168.0.7:80"`:                 0,
		`json.decode "<html>"`:                        0,
	} {
		t.Run(call, func(t *testing.T) {
			policy := objectsPolicy + `result = 1 every("1s", function() result = ` + call + ` end)`
			policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
				l.Advance(5 * time.Second)
				l.ExpectLua("the result", `return result`, "nil")
				l.ExpectLogged(misuse.Refused, want)
			})
		})
	}
}

func TestADeadlineThatHasPassedIsNoError(t *testing.T) {
	const src = `steps = ""
		on("start", function()
			sleep(-1)
			steps = tostring((wait(spawn(sleep, "1h"), -0.5)))
			after(-3, function() steps = steps .. " after" end)
		end)`
	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(time.Millisecond)
		l.ExpectLua("the steps", `return steps`, "false after")
	})
}

func TestTheFirstRunOfAJobSeesTheServersOfASlowSource(t *testing.T) {
	const src = `
		local web = virtual_server "10.0.0.1:80" {
			check = asked, servers_from = source.lua { function() sleep "4s" return { "192.168.0.1:80" } end },
		}
		seen = {}
		every("1s", function() seen.every = seen.every or #web:up() end)
		after("1s", function() seen.after = #web:up() end)`
	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(10 * time.Second)
		l.ExpectLua("servers at the first run", `return seen.every .. " " .. seen.after`, "1 1")
		l.ExpectCount("missed runs", len(l.HistoryEntries(history.JobMissed)), 0)
	})
}

func TestAJobRunsEvenIfNoFirstDecisionComes(t *testing.T) {
	for _, fields := range []string{
		`policy = function() error "broken" end`,
		`policy = function() sleep "1h" end`,
		`check = check.ttl { ttl = "1h" }`,
		`servers_from = source.lua { timeout = "5s", watch = function() sleep "1h" end }`,
	} {
		src := `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", ` + fields + ` }
			has_run = false
			every("1s", function() has_run = true end)`
		policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
			l.Advance(15 * time.Second)
			l.ExpectLua(fields, `return has_run`, "true")
		})
	}
}
