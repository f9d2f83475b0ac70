package simulate

import (
	"fmt"
	"testing"

	"luavs/internal/testkit/servertest"
)

func TestAHandlerFinishesAtAReloadAndARestartWithReloadGrace(t *testing.T) {
	const policy = `limits { reload_grace = "1m" }
virtual_server "10.0.0.1:80" {
  name = "web", check = check.tcp {},
  real_server "192.168.0.1:80" { name = "a" }, real_server "192.168.0.2:80" { name = "b" },
  on = { down = function(ev) sleep "40s" ev.service:find("a").weight = 5 end },
}`
	for _, disturbance := range []string{"t:reload()", "t:restart()"} {
		runStory(t, policy, `t:load "p.lua"
t:expect("web", { "a", "b" }, { within = "30s" })
t:server("b"):refuses()
t:expect("web", { a = 1 }, { within = "30s" })
`+disturbance+`
t:expect("web", { a = 5 }, { within = "1m" })`)
	}
}

func TestWhatOutlastsAReloadByDefault(t *testing.T) {
	servertest.Slow(t)
	const policy = droppedSite + `local function work()
		store.set("begun", store.get("begun", 0) + 1)
		sleep "10m"
		store.set("done", store.get("done", 0) + 1)
	end
	local function nightly(f) cron("1 0 * * *", f) end `
	const vip = `vrrp "v" { interface = "eth0", id = 1, addresses = { "10.0.0.1" } } `
	for use, want := range map[string]struct{ begun, done int }{
		`nightly(work)`: {1, 1},
		`nightly(function() wait(spawn(work)) end)`:                                                {1, 1},
		`on("down", work)`:                                                                         {1, 1},
		`on("down", remedy { max = 1, work })`:                                                     {1, 1},
		`nightly(function() spawn(work) end)`:                                                      {1, 0},
		`nightly(function() after("5m", work) end)`:                                                {0, 0},
		`nightly(function() spawn(work) sleep "5m" end)`:                                           {1, 0},
		`nightly(function() sleep "5m" after(1, work) end) on("down", function() sleep "20m" end)`: {0, 0},
		`nightly(function() sleep "62m" work() end)`:                                               {0, 0},
		vip + `on("master", work)`:                                                                 {2, 1},

		`limits { reload_grace = 0 } nightly(work)`:                          {1, 0},
		`limits { reload_grace = "1h" } nightly(function() spawn(work) end)`: {1, 1},
		`limits { reload_grace = "1h" } ` + vip + `on("master", work)`:       {1, 1},
	} {
		runStory(t, policy+use, fmt.Sprintf(`
			t:load "p.lua"
			t:wait "1m"
			t:server("192.168.0.2:80"):refuses()
			t:wait "1m"
			t:reload()
			t:wait "65m"
			local got = (t:stored "begun" or 0) .. " " .. (t:stored "done" or 0)
			assert(got == "%d %d", %q .. got)`, want.begun, want.done, use))
	}
}
