package library_test

import (
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// The example in examples/nightly-restart drains its three servers one at a time, and restarts each over ssh. In these
// tests, SetConnections gives a server open connections, which make its drain last until the example's deadline.

// fakeSSH replaces the module exec in the example. It records each host with the number of servers that were up at
// that moment. While restart_breaks is true, a restarted server then fails its health check.
const fakeSSH = `
restarts, restart_breaks = {}, false
local exec = {
  run = function(command)
    local host = command[2]
    restarts[#restarts + 1] = host .. " (" .. #web:up() .. " up)"
    if restart_breaks then health[host .. ":80"] = false end
    return { ok = true, code = 0, stderr = "" }
  end,
}
`

// listRestarts is Lua code that returns what fakeSSH has recorded.
const listRestarts = `return table.concat(restarts, ", ")`

// nightlyExample returns the example with fakeSSH, and with the given Lua expression as its health check. The
// restarts begin after a minute instead of at night. The check "asked" is the mock check of WithActivePolicy.
func nightlyExample(t *testing.T, check string) string {
	t.Helper()
	policy := policytest.ReadFile(t, "../../../examples/nightly-restart/policy.lua")
	edits := []struct{ from, to string }{
		{from: `check.http { path = "/healthz" }`, to: check},
		{from: `cron("0 3 * * *"`, to: `after("1m"`},
		{from: "local web =", to: "web ="},
	}
	for _, edit := range edits {
		if !strings.Contains(policy, edit.from) {
			t.Fatalf("the example no longer contains %s", edit.from)
		}
		policy = strings.Replace(policy, edit.from, edit.to, 1)
	}
	return fakeSSH + policy
}

func TestTheNightlyExampleRestartsOneServerAfterTheOther(t *testing.T) {
	policytest.WithActivePolicy(t, nightlyExample(t, "asked"), func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.SetConnections("192.168.0.2:80", 5)

		l.Advance(2 * time.Minute)
		l.ExpectLua("restarts while the second server has clients", listRestarts, "192.168.0.1 (2 up)")
		l.ExpectLua("the second server", `return web.servers[2].state`, "draining")
		l.ExpectMembers("during the drain", "192.168.0.1:80*1 192.168.0.2:80*0 192.168.0.3:80*1")

		l.Advance(12 * time.Minute)
		const want = "192.168.0.1 (2 up), 192.168.0.2 (2 up), 192.168.0.3 (2 up)"
		l.ExpectLua("restarts after the drain's deadline", listRestarts, want)
		l.ExpectLua("servers that are up", `return #web:up()`, "3")
	})
}

func TestTheNightlyExampleStopsAtAServerThatFailsDuringItsDrain(t *testing.T) {
	policytest.WithActivePolicy(t, nightlyExample(t, "asked"), func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.SetConnections("192.168.0.1:80", 5)
		l.Advance(time.Minute)

		l.FailChecks("192.168.0.1:80")
		l.Advance(8 * time.Minute)
		l.ExpectLua("restarts while the server has clients", listRestarts, "")
		l.ExpectLua("the server with clients", `return web.servers[1].state`, "draining")

		l.Advance(5 * time.Minute)
		l.ExpectLua("restarts after the drain's deadline", listRestarts, "192.168.0.1 (2 up)")
		l.ExpectLua("the restarted server", `return web.servers[1].state`, "down")
		l.ExpectMembers("at the end", "192.168.0.2:80*1 192.168.0.3:80*1")
		l.ExpectIn("log", l.Logged.String(), "roll: stopped at web1")
	})
}

func TestTheNightlyExampleResumesADrainingServerAfterAReload(t *testing.T) {
	policy := nightlyExample(t, "asked")
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.SetConnections("192.168.0.1:80", 5)
		l.Advance(time.Minute)
		l.ExpectLua("the first server", `return web.servers[1].state`, "draining")

		l.Load(policy)
		l.Advance(3 * time.Second)

		l.ExpectMembers("after the reload", "192.168.0.1:80*1 192.168.0.2:80*1 192.168.0.3:80*1")
	})
}

// The check needs three failures to mark a server down, so the broken server still seems up just after its restart.
// The example must not take that as a success.
func TestTheNightlyExampleLeavesTheOthersIfTheNewVersionDoesNotStart(t *testing.T) {
	// The function ask is the one behind the mock check.
	const slowToFail = `check.lua { every = "2s", fall = 3, ask }`
	policytest.WithActivePolicy(t, nightlyExample(t, slowToFail), func(l *policytest.Live) {
		l.RunLua(`restart_breaks = true`)

		l.Advance(5 * time.Minute)

		l.ExpectLua("restarts", listRestarts, "192.168.0.1 (2 up)")
		l.ExpectLua("the restarted server", `return web.servers[1].state`, "down")
		l.ExpectMembers("at the end", "192.168.0.2:80*1 192.168.0.3:80*1")
	})
}
