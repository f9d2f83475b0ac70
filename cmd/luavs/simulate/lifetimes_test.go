package simulate

import "testing"

// lifetimeSite has no checks, which keeps long waits cheap.
const lifetimeSite = `
local web = virtual_server "10.0.0.1:80" {
  name = "web", sorry_redirect = "https://status.example.org/",
  real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80" { name = "web2" },
}
local function note(word) exec.run { "note", word } end
`

const lifetimePrelude = `t:answer("exec.run", {}, {})
local function noted(word, count) t:expect_called("exec.run", { command = "note " .. word }, count) end
`

// The manual gives these times and guarantees in its pages on schedules, events, reloads, rolls and VRRP.
func TestWorkRunsWhenTheManualSays(t *testing.T) {
	for _, c := range []struct{ name, policy, story string }{
		{"after begins again at a reload", `after("10m", function() note "timer" end)`, `
			t:load "p.lua" t:wait "6m" t:reload() t:wait "9m" noted("timer", 0)
			t:wait "61s" noted("timer", 1)`},
		{"a time zone aligns every", `every("20m", { timezone = "Asia/Kolkata" }, function() note "job" end)`, `
			t:load "p.lua" t:wait "599s" noted("job", 0)
			t:wait "2s" noted("job", 1)`},
		{"the timeout of a job spares its tasks", `cron("1 0 * * *", { timeout = "10s" }, function()
			spawn(function() sleep "20s" note "task" end) sleep "15s" note "job" end)`, `
			t:allow_raised_errors() t:load "p.lua" t:wait "2m" noted("task", 1) noted("job", 0) t:expect_problem "job-failed"`},
		{"a stop handler gets one second", `on("stop", function() sleep(0.9) log.info "early" sleep(0.2) log.info "late" end)`, `
			t:load "p.lua" t:restart() t:expect_logged "early" assert(not pcall(t.expect_logged, t, "late"))`},
		{"a sorry page defines a quorum", `on("quorum_lost", function(ev)
			if not ev.service.in_charge then return end
			note "lost" end)`, `
			t:load "p.lua" t:wait "5s" noted("lost", 0)
			t:close "web" t:wait "5s" noted("lost", 1)`},
		{"a roll that has timed out keeps its server out", `cron("1 0 * * *", { timeout = "1m" }, roll {
			service = web, unchecked = true, timeout = "1m", function() sleep "1h" end })`, `
			t:allow_raised_errors() t:load "p.lua" t:wait "5m" t:expect("web", { "web2" }) t:expect_problem "roll-stopped"`},
		{"a preferred director has 50 points, and need not wait", `vrrp "web" {
			interface = "eth0", id = 51, peers = { "10.0.0.2", "10.0.0.3" }, addresses = { "10.0.0.1" }, prefer = "10.0.0.2",
			track = { { check.tcp { port = 1, rise = 1, fall = 1, every = "1s" }, weight = -45, name = "a" },
			          { check.tcp { port = 2, rise = 1, fall = 1, every = "1s" }, weight = -10, name = "b" } } }`, `
			local lb1, lb2 = t:pair() t:load "p.lua"
			lb1:track("a"):fails() t:wait "10s" assert(t:master() == lb1)
			lb1:track("b"):fails() t:wait "7s" assert(t:master() == lb2)
			lb1:track("b"):recovers() t:wait "3s" assert(t:master() == lb1)`},
	} {
		t.Run(c.name, func(t *testing.T) { runStory(t, lifetimeSite+c.policy, lifetimePrelude+c.story) })
	}
}
