package luaapi

import (
	"strings"
	"testing"
	"time"
)

// The example in examples/nightly-restart drains its three servers one at a time, and restarts each over ssh. In these
// tests, l.connect gives a server open connections, which make its drain last until the example's deadline.

// fakeSSH replaces the module exec in the example. It records each host with the number of servers that were up at
// that moment. While restart_breaks is true, a restarted server then fails its health check.
const fakeSSH = `
restarts, restart_breaks = {}, false
local exec = {
  run = function(command)
    local host = command[2]
    restarts[#restarts + 1] = host .. " (" .. #web:up() .. " up)"
    if restart_breaks then health[host .. ":80"] = false end
    return { ok = true }
  end,
}
`

// listRestarts is Lua code that returns what fakeSSH has recorded.
const listRestarts = `return table.concat(restarts, ", ")`

// nightlyExample returns the example with fakeSSH, and with the given Lua expression as its health check. The
// restarts begin after a minute instead of at night. The check "asked" is the mock check of withActivePolicy.
func nightlyExample(t *testing.T, check string) string {
	t.Helper()
	policy := readFile(t, "../examples/nightly-restart/policy.lua")
	edits := []struct{ from, to string }{
		{from: `check.http { path = "/healthz", every = "2s", timeout = "1s" }`, to: check},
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
	withActivePolicy(t, nightlyExample(t, "asked"), func(l *live) {
		l.advance(3 * time.Second)
		l.connect("192.168.0.2:80", 5)

		l.advance(2 * time.Minute)
		l.expectLua("restarts while the second server has clients", listRestarts, "192.168.0.1 (2 up)")
		l.expectLua("the second server", `return web.servers[2].state`, "draining")
		l.expectMembers("during the drain", "192.168.0.1:80*1 192.168.0.2:80*0 192.168.0.3:80*1")

		l.advance(12 * time.Minute)
		const want = "192.168.0.1 (2 up), 192.168.0.2 (2 up), 192.168.0.3 (2 up)"
		l.expectLua("restarts after the drain's deadline", listRestarts, want)
		l.expectLua("servers that are up", `return #web:up()`, "3")
	})
}

func TestTheNightlyExampleStopsAtAServerThatFailsDuringItsDrain(t *testing.T) {
	withActivePolicy(t, nightlyExample(t, "asked"), func(l *live) {
		l.advance(3 * time.Second)
		l.connect("192.168.0.1:80", 5)
		l.advance(time.Minute)

		l.failChecks("192.168.0.1:80")
		l.advance(8 * time.Minute)
		l.expectLua("restarts while the server has clients", listRestarts, "")
		l.expectLua("the server with clients", `return web.servers[1].state`, "draining")

		l.advance(5 * time.Minute)
		l.expectLua("restarts after the drain's deadline", listRestarts, "192.168.0.1 (2 up)")
		l.expectLua("the restarted server", `return web.servers[1].state`, "down")
		l.expectMembers("at the end", "192.168.0.2:80*1 192.168.0.3:80*1")
		l.expectIn("log", l.logged.String(), "roll: stopped at web1")
	})
}

func TestTheNightlyExampleResumesADrainingServerAfterAReload(t *testing.T) {
	policy := nightlyExample(t, "asked")
	withActivePolicy(t, policy, func(l *live) {
		l.advance(3 * time.Second)
		l.connect("192.168.0.1:80", 5)
		l.advance(time.Minute)
		l.expectLua("the first server", `return web.servers[1].state`, "draining")

		l.load(policy)
		l.advance(3 * time.Second)

		l.expectMembers("after the reload", "192.168.0.1:80*1 192.168.0.2:80*1 192.168.0.3:80*1")
	})
}

// The check needs three failures to mark a server down, so the broken server still seems up just after its restart.
// The example must not take that as a success.
func TestTheNightlyExampleLeavesTheOthersIfTheNewVersionDoesNotStart(t *testing.T) {
	// The function ask is the one behind the mock check.
	const slowToFail = `check.lua { every = "2s", fall = 3, ask }`
	withActivePolicy(t, nightlyExample(t, slowToFail), func(l *live) {
		l.run(`restart_breaks = true`)

		l.advance(5 * time.Minute)

		l.expectLua("restarts", listRestarts, "192.168.0.1 (2 up)")
		l.expectLua("the restarted server", `return web.servers[1].state`, "down")
		l.expectMembers("at the end", "192.168.0.2:80*1 192.168.0.3:80*1")
	})
}
