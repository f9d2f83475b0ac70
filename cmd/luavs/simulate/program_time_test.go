package simulate

import (
	"fmt"
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

func TestHowLongAProgramMayRunByDefault(t *testing.T) {
	servertest.Slow(t)
	const policy = droppedSite + `local function act()
		if store.get "began" then return end
		store.set("began", true)
		local start = time.now()
		local _ = exec.%s
		store.set("took", time.now() - start)
	end %s`
	for use, seconds := range map[string]int{
		`every("1s", act)`:                            5,
		`every("1m", act)`:                            120,
		`every("1m", function() spawn(act) end)`:      120,
		`cron("*/10 * * * *", act)`:                   1200,
		`on("down", remedy { act })`:                  300,
		`on("down", act)`:                             5,
		`on("start", act)`:                            5,
		`on("down", remedy { only_if = act, print })`: 5,
		`notify.call { act }`:                         5,
		`window { name = "w", cron = "5 * * * *", duration = "1m", enter = act }`: 5,
		`every("1m", { timeout = "10m" }, function() wait(spawn(act)) end)`:       600,
	} {
		for _, call := range []string{`run { "hang" }`, `shell "hang"`} {
			runStory(t, fmt.Sprintf(policy, call, use), fmt.Sprintf(`
				t:allow_raised_errors()
				t:answer("exec.run", {}, "hangs")
				t:load "p.lua"
				t:wait "1m"
				t:server("192.168.0.2:80"):refuses()
				t:wait "35m"
				local took = assert(t:stored "took", %[1]q)
				assert(took > %[2]d - 3 and took < %[2]d + 1, %[1]q .. took)`, use, seconds))
		}
	}
}

func TestAJobThatHoldsAServerOutForAnHourNeedsToHaveSaidSo(t *testing.T) {
	servertest.Slow(t)
	const policy = droppedSite + `cron("10 0 * * *", { %s }, function()
		web.servers[1]:drain { %s }
		exec.run { "backup", %s }
		web.servers[1]:resume()
	end)`
	for policy, expectation := range map[string]string{
		fmt.Sprintf(policy, ``, ``, ``):                `t:expect_problem "server-left-out"`,
		fmt.Sprintf(policy, `timeout = "3h"`, ``, ``):  `t:expect_no_problem()`,
		fmt.Sprintf(policy, ``, `deadline = "3h"`, ``): `t:expect_no_problem()`,
		fmt.Sprintf(policy, ``, `duration = "3h"`, ``): `t:expect_no_problem()`,
		fmt.Sprintf(policy, ``, ``, `timeout = "3h"`):  `t:expect_no_problem()`,
	} {
		runStory(t, policy, `
			t:answer("exec.run", {}, { code = 0, after = "2h" })
			t:load "p.lua"
			t:wait "65m"
			t:expect_no_problem()
			t:wait "10m" `+expectation+`
			t:wait "1h"
			t:expect_no_problem()`)
	}
}

func TestAProgramOutlastsTheWaitOfItsHandler(t *testing.T) {
	const policy = droppedSite + `on("down", function() exec.run { "claim" } next_step() end)`
	for reply, expectation := range map[string]string{
		`{ after = "20s" }`:           `t:wait "2m" t:expect_no_problem "function-failed"`,
		`{ after = "20s", code = 4 }`: `t:reload() t:wait "30s" t:expect_problem("function-failed", "claim: exit code 4")`,
		`{ after = "3m" }`: `t:wait "2m" t:expect_problem("function-failed", "claim: still running")
			t:wait "2m" t:expect_no_problem "function-failed"`,
	} {
		runStory(t, policy, `
			t:answer("exec.run", {}, { code = 0 })
			t:answer("exec.run", { command = "claim" }, `+reply+`)
			t:load "p.lua" t:wait "10s"
			t:server("192.168.0.2:80"):refuses() t:wait "15s"
			t:expect_called("exec.run", { command = "next" }, 1)
			t:expect_no_problem "function-failed" `+expectation)
	}
}

// A worker that finished its start on a backup would run on both directors.
func TestTheProgramOfAMasterHandlerEndsWithTheRole(t *testing.T) {
	for step, expectation := range map[string]string{
		``:                        `lb1:expect_no_problem "function-failed"`,
		`lb1:yields()`:            `lb1:expect_problem("function-failed", "start")`,
		`t:reload() lb1:yields()`: `lb1:expect_problem("function-failed", "start")`,
	} {
		runStory(t, droppedSite+pairedDirectors+`on("master", function() exec.run { "start" } end)`, `
			local lb1 = t:pair()
			t:allow_raised_errors()
			t:answer("exec.run", {}, { after = "50s" })
			t:load "p.lua" t:wait "10s" `+step+` t:wait "1m" `+expectation)
	}
}

func TestALateFailureIsExcusedLikeAnyOther(t *testing.T) {
	runStory(t, droppedSite+`on("down", function() local _ = exec.run { "reboot" } end)`, `
		t:allow_raised_errors()
		t:answer("exec.run", {}, { after = "10s", code = 255 })
		t:load "p.lua" t:wait "10s"
		t:server("192.168.0.2:80"):refuses() t:wait "1m"
		t:expect_no_problem "function-failed"`)
}

func TestALoopInAHandlerLeavesRoomForOtherPrograms(t *testing.T) {
	const policy = `limits { processes = 3 }
		on("down", function() for _ = 1, 5 do local _ = exec.run { "probe" } end exec.run { "last" } end)`
	runStory(t, droppedSite+policy, `
		t:allow_raised_errors()
		t:answer("exec.run", {}, { code = 0 })
		t:answer("exec.run", { command = "probe" }, "hangs")
		t:load "p.lua" t:wait "10s"
		t:server("192.168.0.2:80"):refuses() t:wait "1m"
		t:expect_called("exec.run", { command = "last" }, 1)`)
}

// A loop would otherwise pile up programs that hang.
func TestATaskOfAHandlerStillKillsItsProgram(t *testing.T) {
	runStory(t, droppedSite+`on("down", function() spawn(exec.run, { "probe" }) end)`, `
		t:allow_raised_errors()
		t:answer("exec.run", {}, "hangs")
		t:load "p.lua" t:wait "10s"
		t:server("192.168.0.2:80"):refuses() t:wait "30s"
		t:expect_problem("function-failed", "killed, it ran longer than 5s")`)
}

func TestHowLongAProgramOfARollMayRun(t *testing.T) {
	const policy = droppedSite + `local function timed(name, options)
			local start = time.now()
			local _ = exec.run({ "hang" }, options)
			store.set(name, math.floor((time.now() - start) / 60 + 0.5))
		end
		local update = roll { service = web, function() timed("inside", { %s }) error "stop" end }
		cron("1 */2 * * *", { %s }, function() pcall(update) timed("after") end)`
	for policy, minutes := range map[string]string{
		fmt.Sprintf(policy, ``, ``):                `t:stored "inside" == 60 and not t:stored "after"`,
		fmt.Sprintf(policy, `timeout = "90m"`, ``): `t:stored "inside" == 90`,
		fmt.Sprintf(policy, ``, `timeout = "3h"`):  `not t:stored "inside"`,
	} {
		runStory(t, strings.Replace(policy, "check.tcp {}", `check.tcp { every = "30s" }`, 1), `
			t:answer("exec.run", {}, "hangs")
			t:load "p.lua" t:wait "130m"
			assert(`+minutes+`)`)
	}
}

func TestAProgramThatTheEndOfAWindowKillsHasFailed(t *testing.T) {
	const call = `exec.run { "backup", timeout = "1h" }`
	const failed, excused = `t:expect_problem("function-failed", "backup: killed")`, `t:expect_no_problem()`
	for code, expectation := range map[string]string{
		call: failed, `must(` + call + `)`: failed, `local _ = ` + call: excused, `sleep "1h"`: excused,
	} {
		for _, step := range []string{``, `t:reload()`} {
			runStory(t, droppedSite+`window { name = "w", cron = "1 0 * * *", duration = "1m", enter = function() `+code+` end }`, `
				t:allow_raised_errors()
				t:answer("exec.run", {}, "hangs")
				t:load "p.lua" t:wait "90s" `+step+` t:wait "2m" `+expectation)
		}
	}
}
