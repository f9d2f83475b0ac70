package luaapi

import (
	"fmt"
	"testing"
	"time"
)

// A policy function returns the members of its virtual server. As a second result, it can report whether enough
// servers are up: { quorum = "gained" } or { quorum = "lost" }.

func TestAChangeOfTheReportedQuorumIsAnEvent(t *testing.T) {
	// The check named asked is the mock check of withActivePolicy.
	const policy = `
events = {}
local function record(ev) events[#events + 1] = ev.kind .. " " .. ev.service.addr .. " " .. ev.service.quorum end
on("quorum_lost", record)
on("quorum_gained", record)
web = virtual_server "10.0.0.1:80" {
  check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80",
  policy = function(vs) return vs:up(), { quorum = #vs:up() < 2 and "lost" or "gained" } end,
}
`
	const listEvents = `return table.concat(events, ", ")`
	withActivePolicy(t, policy, func(l *live) {
		l.advance(3 * time.Second)
		l.expectLua("the quorum at the start", `return web.quorum`, "gained")
		l.expectLua("events at the start", listEvents, "")

		l.failChecks("192.168.0.1:80")
		l.advance(3 * time.Second)
		l.expectLua("events after a failure", listEvents, "quorum_lost 10.0.0.1:80 lost")

		l.load(policy + `health["192.168.0.1:80"] = false`)
		l.advance(time.Second)
		l.expectLua("the quorum after a reload", `return web.quorum`, "lost")

		l.passChecks("192.168.0.1:80")
		l.advance(3 * time.Second)
		l.expectLua("events since the reload", listEvents, "quorum_gained 10.0.0.1:80 gained")
	})
}

func TestAnInvalidSecondResultOfAPolicyFunctionIsAProblem(t *testing.T) {
	const template = `
web = virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80",
  policy = function(vs) return vs:up(), %s end,
}`
	tests := []struct{ result, wantProblem string }{
		{`"lost"`, `returned "lost" as its second value; want nothing, or a table such as { quorum = "lost" }`},
		{`{ quorum = "gone" }`, `field "quorum": want "lost" or "gained", got "gone"`},
		{`{ qourum = "lost" }`, `unknown field "qourum" (did you mean "quorum"?)`},
	}
	for _, tt := range tests {
		t.Run(tt.result, func(t *testing.T) {
			withActivePolicy(t, fmt.Sprintf(template, tt.result), func(l *live) {
				l.advance(3 * time.Second)

				l.expectIn("problem", l.lua(`return web.problem`), tt.wantProblem)
			})
		})
	}
}

// closablePolicy returns a policy that removes all servers while the global closed is true. The engine cannot see
// that variable change. The fields are added to the table that holds the policy function.
func closablePolicy(fields string) string {
	return `
closed, events = false, {}
web = virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80",
  policy = {
    decide = function(vs)
      if closed then return {}, { quorum = "lost" } end
      return vs:up(), { quorum = "gained" }
    end,
    on = { quorum_lost = function(ev) events[#events + 1] = ev.kind end },
    ` + fields + `
  },
}`
}

func TestAPolicyDecidesAgainAtItsInterval(t *testing.T) {
	withActivePolicy(t, closablePolicy(`every = "5s"`), func(l *live) {
		l.advance(time.Second)

		l.run(`closed = true`)
		l.advance(6 * time.Second)

		l.expectMembers("after the interval", "")
		l.expectLua("events of the policy's own handler", `return table.concat(events, ",")`, "quorum_lost")
	})
}

func TestDecideRunsThePolicyFunctionAgain(t *testing.T) {
	withActivePolicy(t, closablePolicy(""), func(l *live) {
		l.advance(time.Second)

		l.run(`closed = true`)
		l.advance(4 * time.Second)
		l.expectMembers("before decide", "192.168.0.1:80*1")

		l.run(`web:decide()`)
		l.advance(time.Millisecond)
		l.expectMembers("after decide", "")
	})
}
