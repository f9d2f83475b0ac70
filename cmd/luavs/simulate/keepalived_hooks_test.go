package simulate

import (
	"fmt"
	"testing"
)

// crowdedHooks is a site with four hooks for one machine, which may run only one program at a time. The arguments are
// further limits, and further options of the hooks.
const crowdedHooks = `require "keepalived"
limits { processes = 1, %s }
for vip = 1, 4 do
  virtual_server("10.0.0." .. vip .. " 80") {
    delay_loop (1),
    real_server "192.168.0.1 80" { notify_down { "/bin/true", "down", %s }, TCP_CHECK {} },
    real_server "192.168.0.2 80" { TCP_CHECK {} },
  }
end
every("24h", { name = "own" }, function() must(exec.run { "/bin/true", "own" }) end)`

// crowdedHooksPrelude defines fail(DURATION), which returns while the first hook runs and the others wait.
const crowdedHooksPrelude = `
local function started(count) t:expect_called("exec.run", { command = "down" }, count) end
local function fail(duration)
  t:answer("exec.run", {}, { after = duration })
  t:load "p.lua"
  t:wait "5s"
  t:server("192.168.0.1"):refuses()
  t:wait "10s"
  started(1)
end
`

func TestKeepalivedHooksWaitForAFreeProcess(t *testing.T) {
	for _, tt := range []struct{ name, limits, options, story string }{
		{
			name:  "all hooks run",
			story: `fail "30s" t:wait "30s" started(2) t:wait "2m" started(4)`,
		},
		{
			name:    "a hook's timeout begins when it starts",
			options: `timeout = "31s"`,
			story:   `fail "30s" t:wait "3m" started(4)`,
		},
		{
			name:   "they outlast a reload with reload_grace",
			limits: `reload_grace = "5m"`,
			story:  `fail "30s" t:reload() t:wait "3m" started(4)`,
		},
		{
			name:   "a reload without any grace logs their loss",
			limits: `reload_grace = 0`,
			story:  `fail "30s" t:reload() t:wait "3m" started(1) t:expect_logged "/bin/true: cancelled before it could start"`,
		},
		{
			name:  "a program that hangs does not block the handlers for ever",
			story: `fail "10m" t:wait "11m" started(1) t:expect_error "/bin/true: gave up waiting to start"`,
		},
		{
			name:  "the policy's own call still fails immediately",
			story: `fail "30s" t:run("own", { wait = false }) t:wait "1s" t:expect_error "limits { processes" t:wait "3m" started(4)`,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			runStory(t, fmt.Sprintf(crowdedHooks, tt.limits, tt.options), crowdedHooksPrelude+tt.story)
		})
	}
}

func TestWaitingHooksLeaveProcessesForThePolicy(t *testing.T) {
	const site = `require "keepalived"
	limits { processes = 4 }
	for vip = 1, 12 do
	  virtual_server("10.0.0." .. vip .. " 80") {
	    delay_loop (1),
	    real_server "192.168.0.1 80" { notify_down "/bin/true down", TCP_CHECK {} },
	  }
	end
	every("24h", { name = "repair" }, function() must(exec.run { "/bin/true", "repair" }) end)`

	runStory(t, site, `
		t:assume_success()
		t:answer("exec.run", { command = "down" }, { after = "30s" })
		t:load "p.lua"
		t:wait "5s"
		t:server("192.168.0.1"):refuses()
		t:wait "45s" -- the first four hooks have ended
		t:run "repair"
		t:expect_called("exec.run", { command = "repair" }, 1)
		t:wait "2m"
		t:expect_called("exec.run", { command = "down" }, 12)`)
}
