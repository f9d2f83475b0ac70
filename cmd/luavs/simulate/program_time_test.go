package simulate

import (
	"fmt"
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
