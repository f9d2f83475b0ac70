package library_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// A policy function returns the members of its virtual server. As a second result, it can report whether enough
// servers are up: { quorum = "gained" } or { quorum = "lost" }.

func TestAChangeOfTheReportedQuorumIsAnEvent(t *testing.T) {
	// The check named asked is the mock check of WithActivePolicy.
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
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.ExpectLua("the quorum at the start", `return web.quorum`, "gained")
		l.ExpectLua("has_quorum at the start", `return tostring(web.has_quorum)`, "true")
		l.ExpectLua("events at the start", listEvents, "")

		l.FailChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)
		l.ExpectLua("events after a failure", listEvents, "quorum_lost 10.0.0.1:80 lost")

		l.Load(policy + `health["192.168.0.1:80"] = false`)
		l.Advance(time.Second)
		l.ExpectLua("the quorum after a reload", `return web.quorum`, "lost")
		l.ExpectLua("has_quorum after a reload", `return tostring(web.has_quorum)`, "false")

		l.PassChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)
		l.ExpectLua("events since the reload", listEvents, "quorum_gained 10.0.0.1:80 gained")
	})
}

func TestHasQuorumIsNilIfThePolicyReportsNoQuorum(t *testing.T) {
	const policy = `web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.ExpectLua("has_quorum", `return tostring(web.has_quorum)`, "nil")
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
			policytest.WithActivePolicy(t, fmt.Sprintf(template, tt.result), func(l *policytest.Live) {
				l.Advance(3 * time.Second)

				l.ExpectIn("problem", l.Lua(`return web.problem`), tt.wantProblem)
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
	policytest.WithActivePolicy(t, closablePolicy(`every = "5s"`), func(l *policytest.Live) {
		l.Advance(time.Second)

		l.RunLua(`closed = true`)
		l.Advance(6 * time.Second)

		l.ExpectMembers("after the interval", "")
		l.ExpectLua("events of the policy's own handler", `return table.concat(events, ",")`, "quorum_lost")
	})
}

func TestDecideRunsThePolicyFunctionAgain(t *testing.T) {
	policytest.WithActivePolicy(t, closablePolicy(""), func(l *policytest.Live) {
		l.Advance(time.Second)

		l.RunLua(`closed = true`)
		l.Advance(4 * time.Second)
		l.ExpectMembers("before decide", "192.168.0.1:80*1")

		l.RunLua(`web:decide()`)
		l.Advance(time.Millisecond)
		l.ExpectMembers("after decide", "")
	})
}
