package simulate

import (
	"fmt"
	"testing"

	"luavs/internal/testkit/servertest"
)

// freshSite takes a check and whatever acts on it. The check counted fails on the third server, with a call each time.
const freshSite = `
local function counted(fields)
  fields[1] = function(rs)
    if rs.ip ~= "192.168.0.3" then return true end
    return try(exec.run { "probe" }).code == 2 and error "broken"
  end
  return check.lua(fields)
end
local function repair(fields)
  fields[1] = function() exec.run { "repair" } end
  on("down", remedy(fields))
end
local function page()
  notify.call { function(m) if m.subject:find "down" then exec.run { "page" } end end }
end
local function deploy(timeout)
  cron("0 3 1 6 *", { name = "roll" }, roll { service = web, timeout = timeout, function(rs) exec.run { "update", rs.ip } end })
end
web = virtual_server "10.0.0.1:80" { name = "web", real_server "192.168.0.1:80", real_server "192.168.0.2:80", check = %s }
%s`

// freshPrelude ends when a third server has just been added, which refuses connections.
const freshPrelude = `
local A, B, C = "192.168.0.1:80", "192.168.0.2:80", "192.168.0.3:80"
local a, b, c = t:server(A), t:server(B), t:server(C)
local function calls(command, n) t:expect_called("exec.run", { command = command }, n) end
local function upon(command, f) t:answer("exec.run", { command = command }, function() spawn(f) return {} end) end
local function boot(server) server:refuses() sleep(20) server:recovers() end
t:answer("exec.run", {}, {}) t:answer("exec.run", { command = "probe" }, { code = 1 })
t:clock "2026-06-07 12:00" c:refuses() t:load "p.lua" t:wait "40s" t:add("web", C)
`

const (
	hourlyCheck   = `check.http { every = "1h" }`
	dailyCheck    = `check.http { cron = "0 3 * * *" }`
	repairAndPage = `repair {} page()`
)

type freshStory struct{ name, check, actions, story string }

func runFreshStories(t *testing.T, stories []freshStory) {
	servertest.Slow(t)
	for _, s := range stories {
		t.Run(s.name, func(t *testing.T) { runStory(t, fmt.Sprintf(freshSite, s.check, s.actions), freshPrelude+s.story) })
	}
}

func TestAnOldFailureCausesNoAction(t *testing.T) {
	const (
		spared    = ` t:wait "5m" calls("repair", 0) calls("page", 0)`
		repaired  = `upon("repair", function() boot(c) end) t:wait "5m" calls("repair", 1) t:expect_no_problem "remedy-gave-up" `
		crashLoop = `upon("repair", function() boot(c) sleep(50) c:refuses() end)
			t:wait "50m" calls("repair", 3) t:expect_problem "remedy-gave-up"`
		rolled = `upon("update 192.168.0.3", function() boot(c) end) t:wait "5s" t:run "roll" t:expect("web", { A, B, C })`
	)
	runFreshStories(t, []freshStory{
		{"an added server boots", hourlyCheck, repairAndPage, `boot(c)` + spared + ` t:expect("web", { A, B })`},
		{"only a notifier waits", hourlyCheck, `page()`, `boot(c)` + spared},
		{"one pass brings it up", `check.http { every = "1h", rise = 1 }`, repairAndPage, `boot(c)` + spared},
		{"a fast check beside a slow one", `{ check.tcp {}, ` + hourlyCheck + ` }`, repairAndPage, `boot(c)` + spared},
		{"one of two checks is enough", `check.any { check.tcp {}, ` + hourlyCheck + ` }`, repairAndPage,
			`boot(c) c:fails("broken", "tcp")` + spared},
		{"a function combines the checks", `check.combine { ` + hourlyCheck + `, function(r) return r[1].state == "up" end }`,
			repairAndPage, `boot(c)` + spared},
		{"a reload and a restart", `check.http { every = "1h", rise = 9 }`, repairAndPage,
			`boot(c) t:wait "45s" t:reload() t:wait "1m" t:restart()` + spared},
		{"a repair works", hourlyCheck, `repair {}`, repaired},
		{"the last repair works", hourlyCheck, `repair { max = 1 }`, repaired},
		{"a short backoff", hourlyCheck, `repair { backoff = "1s" }`,
			`upon("repair", function() c:recovers() end) t:wait "5m" calls("repair", 1)`},
		{"a cron check retries after a repair", `check.http { cron = "5 12 * * *", fall = 1 }`, `repair { backoff = "10m" }`,
			`boot(c) t:wait "1m" c:refuses() ` + repaired + `t:expect("web", { A, B, C })`},
		{"it recovers while another one is repaired", `check.http { every = "1h", fall = 1 }`, `repair { max = 1 }`,
			`t:answer("exec.run", {}, { after = "8s" }) b:drain() b:refuses() b:resume()
			t:wait "65s" c:recovers() b:recovers() t:wait "5m" calls("repair", 1)`},
		{"a crash loop", `check.http { every = "30s", rise = 1 }`, `repair {}`, crashLoop},
		{"a crash loop that outlasts within", `check.http { every = "5m", rise = 1, fall = 6 }`, `repair {}`, crashLoop},
		{"a roll", `check.http { every = "1h", rise = 5 }`, `deploy "1m"`, rolled},
		{"a roll with a cron check", dailyCheck, `deploy "28s"`, `c:recovers() ` + rolled},
		{"a roll waits for a replica", `check.postgresql { user = "lb", role = "primary", downinter = "1h", fall = 1 }, policy = policy.primary {}`,
			`reads = virtual_server "10.0.0.2:80" { real_server "192.168.0.2:80", check = check.tcp { downinter = "1h" } } deploy "5m"`, `
			c:remove() a:answers { text = "primary" } b:answers { text = "replica" } t:wait "1m"
			t:edit("service = web,", "service = web, also = { reads }, keep = 0,")
			t:answer("exec.run", { command = "update 192.168.0.1" }, function()
			  spawn(function() boot(b) b:answers { text = "replica" } end)
			  return { after = "8s" }
			end)
			t:run "roll" calls("update", 2)`},
	})
}

func TestAPresentFailureIsActedOnInTime(t *testing.T) {
	const handled = ` t:wait "55s" calls("repair", 0) t:wait "8s" calls("repair", 1) t:wait "20s" calls("page", 1)
		t:wait "225s" calls("repair", 3) t:expect_problem "remedy-gave-up" `
	runFreshStories(t, []freshStory{
		{"the default check", `check.http {}`, repairAndPage, handled},
		{"a slow check", hourlyCheck, repairAndPage, handled},
		{"a cron check", dailyCheck, repairAndPage, handled},
		{"a check that only receives reports", `check.ttl { ttl = "1h" }`, repairAndPage, `c:reports "fail"` + handled},
		{"a check that can no longer run", `counted { every = "1h" }`, `repair {}`,
			`t:wait "5s" t:answer("exec.run", { command = "probe" }, { code = 2 }) t:wait "58s" calls("repair", 1) t:expect_error "broken"`},
		{"one of two checks recovers", `{ check.tcp { every = "1h" }, counted { every = "1h" } }`, repairAndPage,
			`spawn(boot, c)` + handled},
		{"a slow only_if", hourlyCheck, `repair { only_if = function() sleep(9) return true end }`,
			`t:wait "82s" calls("repair", 1)`},
		{"a failure follows a pass", `check.http { every = "5m" }`, repairAndPage,
			`boot(c) t:wait "45s" c:refuses() t:wait "10m" calls("repair", 3) calls("page", 1)`},
		{"a server that has settled starts over", `check.http { every = "30s" }`, `repair { max = 1, settle = "1m" }`,
			`upon("repair", function() c:recovers() end) t:wait "5m" c:refuses() t:wait "2m" calls("repair", 2)`},
		{"a roll stops", hourlyCheck, `deploy "1m"`,
			`t:wait "5s" t:run("roll", { wait = false }) t:wait "70s" t:expect_error "did not come back" calls("update", 1)`},
	})
}

func TestOnlyAnActionThatIsDueCostsACheck(t *testing.T) {
	const check = `counted { every = "1h" }`
	runFreshStories(t, []freshStory{
		{"no action", check, ``, `t:wait "10m" calls("probe", 1) c:drain() c:resume() t:wait "10m" calls("probe", 2)`},
		{"a remedy that does not apply", check, `repair { only_if = function() end }`, `t:wait "20m" calls("probe", 2)`},
		{"a notifier that ignores it", check, `notify.call { ignore = "server-down", print }`, `t:wait "20m" calls("probe", 1)`},
		{"a report", check, `page()`, `t:wait "10m" t:reload() t:wait "10m" calls("probe", 2)`},
		{"three attempts and giving up", check, `repair {}`, `t:wait "20m" calls("probe", 5)`},
	})
}
