package simulate

import (
	"fmt"
	"testing"
)

const quorumSite = `web = virtual_server "10.0.0.1:80" {
	name = "web", check = check.tcp { every = "1s" }, policy = policy.standard { quorum = 2 },
	real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80" { name = "web2" },
}
local function fail() exec.run { "fail" } end
`

// countFailures lets the program "fail" fail, and keeps the times of its calls.
const countFailures = `local calls = {}
	t:allow_raised_errors()
	t:answer("exec.run", {}, { code = 0 })
	t:answer("exec.run", { command = "fail" }, function() table.insert(calls, time.now()) return { code = 1 } end)
	t:answer("exec.run", { command = "hang" }, "hangs")
	t:answer("http.post", {}, { status = 200 })
	t:answer("http.post", { url = "http://slow/" }, { status = 504 })
	t:answer("http.get", {}, { status = 200 })
	local function lose_quorum() t:server("web1"):refuses() while #calls == 0 do t:wait "1s" end end
	`

func TestAFailedHandlerIsRepeatedThreeTimes(t *testing.T) {
	runStory(t, quorumSite+`on("quorum_lost", fail) on("quorum_lost", function() exec.run { "other" } end)`, countFailures+`
		t:load "p.lua" t:wait "5s" lose_quorum() t:wait "5m"
		assert(#calls == 4, #calls)
		for i, pause in ipairs { 5, 15, 60 } do assert(math.abs(calls[i + 1] - calls[i] - pause) < 0.1) end
		t:expect_called("exec.run", { command = "other" }, 1)
		t:expect_problem "function-failed"`)
}

func TestWhichFailedHandlersAreRepeated(t *testing.T) {
	const handler = `local chat = notify.webhook { url = "http://chat/" } on("quorum_lost", function() %s fail() end)`
	for code, want := range map[string]int{
		fmt.Sprintf(handler, `http.get "http://a/"`):                    4,
		fmt.Sprintf(handler, `must(exec.run { "fail" })`):               4,
		fmt.Sprintf(handler, `exec.run { "restart" }`):                  1,
		fmt.Sprintf(handler, `pcall(exec.run, { "restart" })`):          1,
		fmt.Sprintf(handler, `after(1, function() exec.shell "a" end)`): 1,
		fmt.Sprintf(handler, `exec.run { "hang", timeout = 1 }`):        1,
		fmt.Sprintf(handler, `exec.run { "hang" }`):                     1,
		fmt.Sprintf(handler, `http.post "http://a/"`):                   1,
		fmt.Sprintf(handler, `local _ = http.post "http://slow/"`):      1,
		fmt.Sprintf(handler, `store.set("a", 1)`):                       1,
		fmt.Sprintf(handler, `web.servers[1]:drain { wait = true }`):    1,
		fmt.Sprintf(handler, `chat "lost"`):                             1,
		fmt.Sprintf(handler, `every("1h", print)`):                      1,
		`on("quorum_lost", function() pcall(fail) end)`:                 1,
		`on("down", fail)`: 1,
	} {
		t.Run(code, func(t *testing.T) {
			runStory(t, quorumSite+code, countFailures+fmt.Sprintf(`
				t:load "p.lua" t:wait "5s" lose_quorum() t:wait "2m"
				assert(#calls == %d, #calls)`, want))
		})
	}
}

func TestWhatEndsTheRepetitionOfAHandler(t *testing.T) {
	for _, step := range []string{`t:server("web1"):recovers()`, `t:reload()`, `t:restart()`} {
		runStory(t, quorumSite+`on("quorum_lost", fail)`, countFailures+`
			t:load "p.lua" t:wait "5s" lose_quorum() t:wait "6s" `+step+` t:wait "2m"
			assert(#calls == 2, #calls)`)
	}
}

func TestANewMasterRepeatsItsClaimUntilItSucceedsOrYields(t *testing.T) {
	const start = countFailures + `
		local lb1, lb2 = t:pair()
		local works = t:answer("exec.run", { command = "fail" }, { code = 0 })
		t:load "p.lua" works:cancel()
		lb1:yields() t:wait "10s"
		t:expect_called("exec.run", { director = lb2 }, 2) `
	const policy = quorumSite + pairedDirectors + `on("master", fail)`
	runStory(t, policy, start+`t:answer("exec.run", { command = "fail" }, { code = 0 }) t:wait "2m"
		t:expect_called("exec.run", { director = lb2 }, 3)
		t:expect_no_problem "function-failed"`)
	runStory(t, policy, start+`lb1:recovers() t:wait "2s" lb2:yields() t:wait "2m"
		t:expect_called("exec.run", { director = lb2 }, 2)`)
}

func TestTheProblemOfAHandlerLastsUntilItSucceedsForTheSameServer(t *testing.T) {
	const policy = quorumSite + `on("down", function(ev) exec.run { "dns", ev.server.name } end)`
	for _, step := range []string{``, `t:reload()`, `t:restart()`} {
		runStory(t, policy, countFailures+`
			local broken = t:answer("exec.run", { command = "web1" }, { code = 1 })
			t:load "p.lua" t:wait "5s"
			t:server("web1"):refuses() t:wait "20s" `+step+`
			t:server("web2"):refuses() t:wait "1m"
			t:expect_problem("function-failed", "192.168.0.1:80")
			broken:cancel()
			t:server("web1"):recovers() t:wait "1m" t:server("web1"):refuses() t:wait "1m"
			t:expect_no_problem "function-failed"`)
	}
}
