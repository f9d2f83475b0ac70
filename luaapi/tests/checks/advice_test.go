package checks_test

import (
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// A check function can return a weight for its server as a third result, after the verdict and the reason.
func TestACheckFunctionAdvisesTheWeight(t *testing.T) {
	const src = `
		respond = function() return true end
		web = virtual_server "10.0.0.1:80" {
			check = check.lua { every = "1s", rise = 1, fall = 1, degraded_weight = "40%", function(rs)
				return respond(rs)
			end },
			real_server "192.168.0.1:80" { weight = 10 },
		}`
	const describeServer = `
		local rs = web.servers[1]
		return rs.state, rs.checks[1].outcome, rs.effective_weight, rs.checks[1].reason`
	// The steps run in order. Each expects the beginning of what describeServer returns.
	steps := []struct{ returns, want string }{
		{`true`, "up pass 10"},
		{`true, "fine"`, "up pass 10 fine"},
		{`true, "half", "50%"`, "up pass 5 half"},
		{`true, nil, 7`, "up pass 7"},
		{`true, nil, "7"`, "up pass 7"},
		{`true, nil, "+5"`, "up pass 15"},
		{`true, nil, "-3"`, "up pass 7"},
		{`true, nil, 0`, "up pass 0"},
		{`true, "fine", "status"`, "up pass 10 fine"},
		{`"degraded", "busy"`, "up degraded 4 busy"},
		{`"degraded", "busy", "80%"`, "up degraded 8 busy"},

		// An invalid result is an error in the policy, so the server keeps its state and the weight of the last step.
		{
			`true, nil, -3`,
			`up unknown 8 policy.lua:4: weight -3 is negative; return 0 for no clients, or the string "-3" to subtract`,
		},
		{`true, nil, {}`, `up unknown 8 policy.lua:4: want a weight such as 5 or "50%", got a table`},
		{`true, nil, "much"`, `up unknown 8 policy.lua:4: weight "much": want`},
		{`"degrated"`, `up unknown 8 policy.lua:4: a check's function returned "degrated"`},

		// A valid result without a weight restores the declared weight.
		{`false, "down"`, "down fail 10 down"},
		{`true`, "up pass 10"},
	}

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		for _, step := range steps {
			l.RunLua(`respond = function() return ` + step.returns + ` end`)
			l.Advance(6 * time.Second)

			policytest.ExpectPrefix(l.T, "return "+step.returns, l.Lua(describeServer), step.want)
		}
	})
}

func TestACombiningFunctionAdvisesTheWeight(t *testing.T) {
	// WithActivePolicy provides the check "asked", which passes until the test calls FailChecks.
	const src = `
		web = virtual_server "10.0.0.1:80" {
			check = check.combine { asked, function(results)
				if results[1].state == "up" then return true, nil, "50%" end
				return "degraded", "alone", 1
			end },
			real_server "192.168.0.1:80" { weight = 10 },
		}`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.ExpectLua("weight while the check passes", `return web.servers[1].effective_weight`, "5")

		l.FailChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)
		got := l.Lua(`local rs = web.servers[1]; return rs.state, rs.effective_weight, rs.reason`)
		l.Expect("state, weight and reason while the check fails", got, "up 1 alone")
	})
}

func TestAComputedPercentageOfWeightOneGetsAHint(t *testing.T) {
	const share = `check.lua { function(rs) return true, nil, (100 - #rs.name) .. "%" end }`
	for fields, want := range map[string]bool{
		`check = ` + share: true,
		`check = { ` + share + `, check.lua { function() return true, nil, 4 end } }`: false,
		`check = ` + share + `, on = { up = function(ev) ev.server.weight = 1 end }`:  false,
	} {
		src := `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", real_server "192.168.0.2:80", ` + fields + ` }`
		policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
			l.Advance(time.Minute)

			hint := l.PolicyStatus().Services[0].Hint
			got := strings.Contains(hint, "cannot be lowered")
			if got != want {
				l.T.Errorf("%s: got %q, want a hint: %v", fields, hint, want)
			}
		})
	}
}
