package checks_test

import (
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// The function of check.combine decides the state of a server from the states of several checks.
func TestAFunctionCombinesChecks(t *testing.T) {
	const src = `
		first_passes, second_passes, broken = true, false, false
		local first = check.lua { every = "1s", rise = 1, fall = 1, function() return first_passes end }
		local second = check.lua { every = "1s", rise = 1, fall = 1, function() return second_passes end }
		local function either(results, rs)
			if broken then error("oops") end
			return results[1].state == "up" or results[2].state == "up", "of " .. rs.addr
		end
		web = virtual_server "10.0.0.1:80" {
			check = check.combine { first, second, either },
			real_server "192.168.0.1:80",
		}`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		const stateAndReason = `return web.servers[1].state, web.servers[1].reason`
		l.Advance(3 * time.Second)
		policytest.ExpectPrefix(l.T, "when only the first check passes", l.Lua(stateAndReason), "up")

		l.RunLua(`first_passes = false`)
		l.Advance(3 * time.Second)
		policytest.ExpectPrefix(l.T, "when neither passes", l.Lua(stateAndReason), "down of 192.168.0.1:80")

		l.RunLua(`second_passes = true`)
		l.Advance(3 * time.Second)
		policytest.ExpectPrefix(l.T, "when only the second passes", l.Lua(stateAndReason), "up")

		// An error in the function says nothing about the server, so the server stays up although both checks fail.
		l.RunLua(`broken = true`)
		l.RunLua(`second_passes = false`)
		l.Advance(3 * time.Second)
		policytest.ExpectPrefix(l.T, "while the function fails", l.Lua(stateAndReason), "up policy.lua:6: oops")
		if got := strings.Count(l.Logged.String(), "oops"); got < 1 || got > 2 {
			l.Errorf("the error was logged %d times, want once or twice", got)
		}

		l.RunLua(`broken = false`)
		l.Advance(3 * time.Second)
		policytest.ExpectPrefix(l.T, "once the function works again", l.Lua(stateAndReason), "down")
	})
}
