package simulate

import (
	"fmt"
	"testing"

	"luavs/internal/testkit/servertest"
)

// remedySite is the format of a policy with the servers web1 to web4. It takes the fields of the remedy, and those of
// its program, whose arguments are the server and the attempt.
const remedySite = `local servers = {}
for i = 1, 4 do servers[i] = real_server("192.168.0." .. i .. ":80") { name = "web" .. i } end
virtual_server "10.0.0.1:80" { name = "web", check = check.http { every = "2s" }, unpack(servers) }
on("down", remedy { name = "r", %s function(ev) exec.run { "restart", ev.server.name, ev.attempt, %s } end })
`

// leakyStory lets web1 fail four times in 20 minutes, and recover after each of the first three.
const leakyStory = `
	t:answer("exec.run", {}, { code = 0 })
	t:load "p.lua"
	for i = 1, 4 do
		t:wait "4m"
		t:server("web1"):refuses()
		t:wait "30s"
		if i < 4 then t:server("web1"):recovers() end
	end `

func TestMaxLimitsTheRateOfRepairsThatHelp(t *testing.T) {
	servertest.Slow(t)
	for _, disturbance := range []string{``, `t:reload()`, `t:restart()`} {
		runStory(t, fmt.Sprintf(remedySite, ``, ``), leakyStory+disturbance+`
			t:wait "40m"
			t:expect_called("exec.run", {}, 3)
			t:expect_problem("remedy-gave-up", "max = 3 allows, and continues at")
			t:wait "7m"
			t:expect_called("exec.run", { command = "restart web1 1" }, 4)
			t:server("web1"):recovers()
			t:wait "1m"
			t:expect_no_problem()`)
	}
}

func TestWithSettleRepairsThatHelpAreNotLimited(t *testing.T) {
	runStory(t, fmt.Sprintf(remedySite, `settle = "1m",`, ``), leakyStory+`
		t:expect_called("exec.run", { command = "restart web1 1" }, 4)
		t:expect_no_problem "remedy-gave-up"`)
}

func TestAHigherMaxRevivesARemedyThatHasGivenUp(t *testing.T) {
	servertest.Slow(t)
	runStory(t, fmt.Sprintf(remedySite, `max = tonumber(data.load("max.json")[1]),`, ``), `
		t:answer("exec.run", {}, { code = 0 })
		t:file("max.json", "[2]")
		t:load "p.lua"
		t:wait "1m"
		t:server("web1"):refuses()
		t:wait "10m"
		t:file("max.json", "[1]")
		t:wait "5m"
		t:expect_called("exec.run", {}, 2)
		t:expect_problem("remedy-gave-up", "after 2 attempts")
		t:file("max.json", "[3]")
		t:wait "2h"
		t:expect_called("exec.run", {}, 3)
		t:expect_problem("remedy-gave-up", "after 3 attempts")`)
}

func TestServersThatStillRespondAreRepairedOneAfterAnother(t *testing.T) {
	for failure, want := range map[string]int{`answers { status = 503 }`: 1, `refuses()`: 3, `hangs()`: 3} {
		runStory(t, fmt.Sprintf(remedySite, `backoff = "10m",`, ``), fmt.Sprintf(`
			t:answer("exec.run", {}, { code = 0 })
			t:load "p.lua"
			t:wait "1m"
			for i = 1, 3 do t:server("web" .. i):%s end
			t:wait "40s"
			t:expect_called("exec.run", {}, %d)
			t:wait "3m"
			t:expect_called("exec.run", {}, 3)`, failure, want))
	}
}

func TestOnlyAProgramWithATimeoutDelaysOtherRepairsForLong(t *testing.T) {
	for timeout, want := range map[string]int{``: 1, `timeout = "5m"`: 0} {
		for _, step := range []string{
			`t:server("web2"):refuses()`, `t:server("web2"):answers { status = 503 }`, `t:reload() t:server("web2"):refuses()`,
		} {
			runStory(t, fmt.Sprintf(remedySite, ``, timeout), fmt.Sprintf(`
				t:answer("exec.run", {}, { code = 0 })
				t:answer("exec.run", { command = "web1" }, "hangs")
				t:load "p.lua"
				t:wait "1m"
				t:server("web1"):refuses()
				t:wait "10s"
				%s
				t:wait "40s"
				t:expect_called("exec.run", { command = "web2" }, 0)
				t:wait "40s"
				t:expect_called("exec.run", { command = "web2" }, %d)`, step, want))
		}
	}
}

func TestAClockThatIsSetBackRestartsTheBackoff(t *testing.T) {
	const clock = `local real_time, step = os.time, 0
		rawset(os, "time", function() return real_time() - step end)
		after("90s", function() step = 7200 end) `
	runStory(t, clock+fmt.Sprintf(remedySite, ``, ``), `
		t:answer("exec.run", {}, { code = 0 })
		t:load "p.lua"
		t:wait "1m"
		t:server("web1"):refuses()
		t:wait "80s"
		t:expect_called("exec.run", {}, 1)
		t:wait "20s"
		t:expect_called("exec.run", {}, 2)`)
}

func TestAHigherMaxAddsOnlyTheDifferenceLongAfterGivingUp(t *testing.T) {
	servertest.Slow(t)
	runStory(t, fmt.Sprintf(remedySite, `max = tonumber(data.load("max.json")[1]), within = "10m",`, ``), `
		t:answer("exec.run", {}, { code = 0 })
		t:file("max.json", "[2]")
		t:load "p.lua"
		t:wait "1m"
		t:server("web1"):refuses()
		t:wait "20m"
		t:file("max.json", "[3]")
		t:wait "20m"
		t:expect_called("exec.run", {}, 3)
		t:expect_problem("remedy-gave-up", "after 3 attempts")`)
}
