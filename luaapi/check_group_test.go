package luaapi

import (
	"strings"
	"testing"
	"time"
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

	withActivePolicy(t, src, func(l *live) {
		const stateAndReason = `return web.servers[1].state, web.servers[1].reason`
		l.advance(3 * time.Second)
		expectPrefix(l.T, "when only the first check passes", l.lua(stateAndReason), "up")

		l.run(`first_passes = false`)
		l.advance(3 * time.Second)
		expectPrefix(l.T, "when neither passes", l.lua(stateAndReason), "down of 192.168.0.1:80")

		l.run(`second_passes = true`)
		l.advance(3 * time.Second)
		expectPrefix(l.T, "when only the second passes", l.lua(stateAndReason), "up")

		// An error in the function says nothing about the server, so the server stays up although both checks fail.
		l.run(`broken = true`)
		l.run(`second_passes = false`)
		l.advance(3 * time.Second)
		expectPrefix(l.T, "while the function fails", l.lua(stateAndReason), "up policy.lua:6: oops")
		if got := strings.Count(l.logged.String(), "oops"); got < 1 || got > 2 {
			l.Errorf("the error was logged %d times, want once or twice", got)
		}

		l.run(`broken = false`)
		l.advance(3 * time.Second)
		expectPrefix(l.T, "once the function works again", l.lua(stateAndReason), "down")
	})
}
