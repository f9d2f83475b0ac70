package conditions

import (
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/control/request"
	"luavs/internal/testkit/policytest"
)

func TestAPortIsNotForcedInLuaWhileItsForceWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		live := policytest.Live{T: t}
		const describe = `local rs = find "1" return rs.forced, rs.state`
		s.features = `function find(name) return web:find(name) end`

		s.play("result 1 refused; servers 1 2; wait 5s; force all; wait 5s")
		live.Policy = s.policy
		live.ExpectLua("while the port is closed", describe, "false down")

		s.play("result 1 wrong; wait 5s")
		live.ExpectLua("once it is open", describe, "true up")
	})
}

// failingCheck fails with the global cause, except for the server web1.
const failingCheck = `check.lua { every = "5s", function(rs) return rs.name == "web1", "broken", cause end }`

func TestTheCanaryExampleCountsNoMinutesOfADeadForcedServer(t *testing.T) {
	const prelude = `cause = "refused" local prometheus = { query = function() return { { value = 0 } } end }`
	const hasAdvanced = `return store.get("rollout v2").good_minutes > 0`
	example := policytest.ReadFile(t, "../../../examples/canary-rollout/policy.lua")
	example = regexp.MustCompile(`check.http {.*}`).ReplaceAllLiteralString(example, failingCheck)
	// With fail_open, the engine would connect to the ports of failed servers.
	example = strings.ReplaceAll(example, "fail_open = true,", "")

	policytest.WithActivePolicy(t, prelude+example, func(l *policytest.Live) {
		l.Advance(20 * time.Second)
		l.Order(request.Command{Do: request.DoForce, Server: "canary", For: "1h"})
		l.Advance(3 * time.Minute)
		l.ExpectLua("while it is dead", hasAdvanced, "false")

		l.RunLua(`cause = "status"`)
		l.Advance(3 * time.Minute)
		l.ExpectLua("once it responds", hasAdvanced, "true")
	})
}

func TestTheProductionExampleCountsNoCapacityForADeadForcedServer(t *testing.T) {
	const prelude = `
cause = "status"
local patience = { timeout = 30 }
local ports = { virtual_server "10.0.0.1:80" { check = ` + failingCheck + `,
  real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80", real_server "192.168.0.3:80" } }
on("problem", function(ev) has_fired = has_fired or ev.name == "alert-firing" end)
has_fired = false
`
	example := policytest.ReadFile(t, "../../../examples/production/policy.lua")
	alert := regexp.MustCompile(`(?ms)^alert "farm" .*?^end }`).FindString(example)

	policytest.WithActivePolicy(t, prelude+alert, func(l *policytest.Live) {
		l.Order(request.Command{Do: request.DoForce, Server: "192.168.0.2:80", For: "1h"})
		l.Advance(7 * time.Minute)
		l.ExpectLua("while it responds", "return has_fired", "false")

		l.RunLua(`cause = "refused"`)
		l.Advance(7 * time.Minute)
		l.ExpectLua("once it is dead", "return has_fired", "true")
	})
}
