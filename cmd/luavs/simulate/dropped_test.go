package simulate

import (
	"fmt"
	"testing"
)

// droppedSite has two servers, of which the story of runDropped fails the second.
const droppedSite = `web = virtual_server "10.0.0.1:80" {
	check = check.tcp {}, real_server "192.168.0.1:80", real_server "192.168.0.2:80",
}
local function fail() return exec.run { "fail" } end
local function next_step() exec.run { "next" } end
`

// runDropped runs a policy through a failure and a change of a file, while the program "fail" and all requests fail.
func runDropped(t *testing.T, policy, expectations string) {
	t.Helper()
	runStory(t, droppedSite+policy, `
		t:allow_raised_errors()
		t:answer("exec.run", {}, { code = 0 })
		t:answer("exec.run", { command = "fail" }, { code = 3 })
		for _, method in ipairs { "get", "head", "post", "put", "delete" } do t:answer("http." .. method, {}, { status = 500 }) end
		t:file("/run/flag", "a")
		t:load "p.lua"
		t:wait "1m"
		t:server("192.168.0.2:80"):refuses()
		t:file("/run/flag", "bb")
		t:wait "50s"
		`+expectations)
}

func TestWhatFollowsADroppedFailure(t *testing.T) {
	for name, c := range map[string]struct {
		format, problem string
		continues       bool
	}{
		"a job":              {`every("10s", function() %s end)`, "job-failed", false},
		"a task of a job":    {`every("10s", function() spawn(function() %s end) end)`, "function-failed", false},
		"a timer of a job":   {`every("10s", function() after(1, function() %s end) end)`, "function-failed", false},
		"a job of set-up":    {`on("start", function() every("10s", function() %s end) end)`, "job-failed", false},
		"a handler":          {`on("down", function() %s end)`, "function-failed", true},
		"a task":             {`on("down", function() spawn(function() %s end) end)`, "function-failed", true},
		"a timer":            {`after("5s", function() %s end)`, "function-failed", true},
		"a remedy":           {`on("down", remedy { function() %s end })`, "function-failed", true},
		"a remedy with once": {`on("down", remedy { once = true, function() %s end })`, "function-failed", true},
		"a watch":            {`file.watch("/run/flag", function() %s end)`, "function-failed", true},
		"a window":           {`window { name = "w", cron = "* * * * *", duration = "30s", enter = function() %s end }`, "function-failed", true},
		"set-up code":        {`on({ "start", "reload" }, function() %s end)`, "", true},
		"a task of set-up":   {`on({ "start", "reload" }, function() spawn(function() %s end) end)`, "", true},
	} {
		t.Run(name, func(t *testing.T) {
			problem := `t:expect_no_problem "function-failed"`
			if c.problem != "" {
				problem = fmt.Sprintf(`t:expect_problem(%q, "fail: exit code 3") t:expect_logged "write local _ =" `, c.problem)
			}
			next := `t:expect_called("exec.run", { command = "next" }, 0)`
			if c.continues {
				next = `t:expect_called("exec.run", { command = "next" })`
			}
			runDropped(t, fmt.Sprintf(c.format, `exec.run { "fail" } next_step()`), problem+next)
			runDropped(t, fmt.Sprintf(c.format, `return fail()`), problem)
		})
	}
}

func TestWhichFailuresStopAJob(t *testing.T) {
	for code, stops := range map[string]bool{
		`fail()`:                                             true,
		`exec.shell "fail"`:                                  true,
		`exec.start { "fail", wait = "1s" }`:                 true,
		`http.post "http://a/"`:                              true,
		`http.delete "http://a/"`:                            true,
		`web.servers[1]:drain { keep = 2 }`:                  true,
		`web.servers[1]:maintenance { keep = 2 }`:            true,
		`http.request { method = "put", url = "http://a/" }`: true,

		`assert(fail())`:           true,
		`try(exec.run { "fail" })`: true,
		`assert(try(fail()), "no " .. (web.name or "backup"))`:     true,
		`local check = assert check(fail())`:                       true,
		`local function f() return try(fail()) end f()`:            true,
		`wait(spawn(function() fail() end))`:                       true,
		`wait(spawn(function() must(fail()) end))`:                 true,
		`wait(spawn(function() pcall(function() fail() end) end))`: true,
		`wait(spawn(fail))`:                                        true,
		`wait(spawn(exec.run, { "fail" }))`:                        true,
		`must(wait(spawn(fail)))`:                                  true,
		`wait(spawn(function() return wait(spawn(fail)) end))`:     true,
		`assert(pcall(fail))`:                                      true,
		`assert(pcall(function() fail() end))`:                     true,

		`assert(fail().code)`:                                            false,
		`assert(fail() ~= nil)`:                                          false,
		`assert(true, fail())`:                                           false,
		`local _ = assert(fail())`:                                       false,
		`local r = fail() assert(r)`:                                     false,
		`local check = assert local r = fail() check(r)`:                 false,
		`local function assert(r) return r.ok end assert(fail())`:        false,
		`pcall(function() must(fail()) end)`:                             false,
		`pcall(function() try(store.set("k", print)) end)`:               false,
		`pcall(function() local _ = fail() end)`:                         false,
		`local _ = wait(spawn(fail))`:                                    false,
		`local _ = wait(spawn(function() fail() end))`:                   false,
		`pcall(wait, spawn(fail))`:                                       false,
		`wait(spawn(pcall, exec.run, { "fail" }))`:                       false,
		`wait(spawn(function() local r = fail() return r end))`:          false,
		`wait(spawn(function() local _, r = leader.run("a", fail) end))`: false,
		`wait(spawn(sleep, 5), 1)`:                                       false,
		`local task = spawn(sleep, 5) task:cancel() wait(task)`:          false,
		`http.get "http://a/"`:                                           false,
		`http.head "http://a/"`:                                          false,
		`local _ = fail()`:                                               false,
		`if fail().ok then return end`:                                   false,
		`pcall(exec.run, { "fail" })`:                                    false,
		`assert(select(2, pcall(fail)).code)`:                            false,
		`assert(select(2, wait(spawn(fail))).code)`:                      false,
		`assert(coroutine.wrap(fail)().code)`:                            false,
		`assert(select(2, leader.run("a", fail)).code)`:                  false,
	} {
		t.Run(code, func(t *testing.T) {
			want := `t:expect_no_problem "job-failed" t:expect_called("exec.run", { command = "next" })`
			if stops {
				want = `t:expect_problem "job-failed" t:expect_logged "to ignore this" t:expect_called("exec.run", { command = "next" }, 0)`
			}
			runDropped(t, `every("10s", function() `+code+` next_step() end)`, want)
		})
	}
}

func TestAJobReportsADroppedFailureThatItCatches(t *testing.T) {
	const steps = `function() fail() exec.run { "delete" } end`
	for code, problem := range map[string]string{
		`pcall(` + steps + `)`:                              "job-failed",
		`xpcall(` + steps + `, tostring)`:                   "job-failed",
		`coroutine.resume(coroutine.create(` + steps + `))`: "job-failed",
		`local _ = wait(spawn(pcall, ` + steps + `))`:       "function-failed",
		`after(1, function() pcall(` + steps + `) end)`:     "function-failed",
		// A job that has excused an expected failure in this way now needs local _ = instead.
		`pcall(function() fail() end)`: "job-failed",
	} {
		t.Run(code, func(t *testing.T) {
			runDropped(t, `every("10s", function() `+code+` next_step() end)`, fmt.Sprintf(`
				t:expect_problem(%q, "fail: exit code 3")
				t:expect_called("exec.run", { command = "delete" }, 0)
				t:expect_called("exec.run", { command = "next" })
				t:answer("exec.run", {}, { code = 0 })
				t:wait "1m"
				t:expect_no_problem(%[1]q)`, problem))
		})
	}
}

func TestAHandlerContinuesAfterAFailureThatIsPassedOn(t *testing.T) {
	for _, code := range []string{`assert(fail())`, `assert(leader.run("a", fail))`, `wait(spawn(fail))`, `wait(spawn(function() must(fail()) end))`} {
		runDropped(t, `on("down", function() `+code+` next_step() end)`,
			`t:expect_problem("function-failed", "exit code 3") t:expect_called("exec.run", { command = "next" })`)
	}
}

func TestARefusedValueStopsAJob(t *testing.T) {
	runStory(t, droppedSite+`cron("0 3 * * *", { name = "j" }, function() store.set("k", print) store.set("done", true) end)`, `
		t:load "p.lua"
		t:wait "4h"
		t:expect_error "function"
		t:expect_logged "to ignore this failure"
		assert(not t:stored "done")`)
}

func TestPcallExcusesAFailureInAHandler(t *testing.T) {
	runDropped(t, `on("down", function() pcall(function() fail() next_step() end) end)`,
		`t:expect_no_problem "function-failed" t:expect_called("exec.run", { command = "next" })`)
}

func TestADroppedFailureIsAProblemFromThenUntilACleanRun(t *testing.T) {
	for name, format := range map[string]string{
		"a handler": `on("down", function() %s end)`,
		"a task":    `on("down", function() spawn(function() %s end) end)`,
		"a remedy":  `on("down", remedy { backoff = "1h", within = "24h", function() %s end })`,
	} {
		t.Run(name, func(t *testing.T) {
			runDropped(t, fmt.Sprintf(format, `fail() sleep "2m"`), `
				t:expect_problem("function-failed", "exit code 3")
				t:wait "2m"
				t:expect_problem("function-failed", "exit code 3")
				t:answer("exec.run", {}, { code = 0 })
				t:server("192.168.0.2:80"):recovers()
				t:wait "5m"
				t:server("192.168.0.2:80"):refuses()
				t:wait "5m"
				t:expect_no_problem "function-failed"`)
		})
	}
}

func TestANotifierThatDropsAFailureIsCalledAgain(t *testing.T) {
	runDropped(t, `notify.call { function() http.post "http://pager/" next_step() end }`, `
		t:wait "2m"
		t:expect_called("exec.run", { command = "next" }, 0)
		t:answer("http.post", {}, { status = 200 })
		t:wait "10m"
		t:expect_called("exec.run", { command = "next" })`)
}

func TestADroppedFailureIsAnErrorOfTheTestedPolicy(t *testing.T) {
	runStory(t, droppedSite+`on("down", function() fail() end)`, `
		t:answer("exec.run", {}, { code = 3 })
		t:load "p.lua"
		t:wait "1m"
		t:server("192.168.0.2:80"):refuses()
		t:wait "1m"
		t:expect_error "fail: exit code 3"`)
}

func TestALaterFailureOfAStartedProgramIsAProblemUntilItSucceeds(t *testing.T) {
	for _, limits := range []string{``, `limits { reload_grace = 0 }`, `limits { reload_grace = "1m" }`} {
		runStory(t, droppedSite+limits+` cron("0 3 * * *", { name = "promote" }, function()
			exec.start { "promote" }
			exec.start { "promote", "other" }
		end)`, `
			t:answer("exec.run", {}, { code = 4, after = "5m" })
			t:answer("exec.run", { command = "other" }, { code = 0, after = "310s" })
			t:load "p.lua"
			t:run "promote"
			t:reload()
			t:wait "4m"
			t:expect_no_problem()
			t:wait "2m"
			t:expect_problem("function-failed", "promote: exit code 4")
			t:answer("exec.run", {}, { code = 0 })
			t:run "promote"
			t:wait "1m"
			t:expect_no_problem()`)
	}
}

func TestThePagerGetsNoAdviceToIgnoreAFailure(t *testing.T) {
	runDropped(t, `notify.call { function(n) exec.run { "page", n.text } end } every("10s", function() fail() end)`, `
		t:wait "5m"
		t:expect_called("exec.run", { command = "exit code 3" })
		t:expect_called("exec.run", { command = "local _" }, 0)`)
}
