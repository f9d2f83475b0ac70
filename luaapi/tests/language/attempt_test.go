package language_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/control"
	"luavs/engine/model"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// The built-in policies call functions that the user provides. These tests make those callbacks fail or hang.
// The members of a virtual server are its real servers in the kernel, each written as ADDRESS*WEIGHT.

// A policy whose callback fails keeps the callback's last good result, even across a reload. It continues to follow
// the health of the servers, and reports a problem until the callback works again.
func TestPoliciesSurviveTheirCallbacks(t *testing.T) {
	callbacks := []struct {
		name, policy, result   string
		wantBothUp, wantSecond string
	}{
		{
			name:       "weight",
			policy:     `policy.weighted { callback, every = "5s" }`,
			result:     `7`,
			wantBothUp: "192.168.0.1:80*7 192.168.0.2:80*7",
			wantSecond: "192.168.0.2:80*7",
		},
		{
			name:       "share",
			policy:     `policy.canary { share = callback }`,
			result:     `"25%"`,
			wantBothUp: "192.168.0.1:80*3 192.168.0.2:80*1",
			wantSecond: "192.168.0.2:80*1",
		},
		{
			name: "active",
			policy: `policy.blue_green {
				blue = { "192.168.0.1:80" }, green = { "192.168.0.2:80" },
				active = callback, fall_back = true, every = "5s",
			}`,
			result:     `"blue"`,
			wantBothUp: "192.168.0.1:80*1",
			wantSecond: "192.168.0.2:80*1",
		},
	}
	// The test waits for the settling time after each change. A callback that hangs needs longer, because every
	// decision then lasts until it times out.
	faults := []struct {
		code, wantReason string
		settlingTime     time.Duration
	}{
		{`error("no data")`, "no data", 10 * time.Second},
		{`try(nil, "no data")`, "no data", 10 * time.Second},
		{`return 0/0`, "want", 10 * time.Second},
		{`sleep("1h")`, "time limit", 3 * model.DecisionTimeout},
	}

	for _, callback := range callbacks {
		for _, fault := range faults {
			t.Run(callback.name+" "+fault.code, func(t *testing.T) {
				src := fmt.Sprintf(`
					local function callback()
						if broken then %s end
						return %s
					end
					%s`, fault.code, callback.result, policytest.CanaryWeb(callback.policy))

				policytest.WithActivePolicy(t, "broken = false"+src, func(l *policytest.Live) {
					l.Advance(fault.settlingTime)

					l.RunLua(`broken = true`)
					l.FailChecks("192.168.0.1:80")
					l.Advance(fault.settlingTime)
					l.ExpectMembers("while the first server is down", callback.wantSecond)

					l.PassChecks("192.168.0.1:80")
					l.Advance(fault.settlingTime)
					l.ExpectMembers("after it has recovered", callback.wantBothUp)
					problem := l.Lua(`return web.problem`)
					l.ExpectIn("problem", problem, callback.name+" function failed")
					l.ExpectIn("problem", problem, fault.wantReason)

					l.Load("broken = true" + src)
					l.Advance(fault.settlingTime)
					l.ExpectMembers("after a reload", callback.wantBothUp)

					l.RunLua(`broken = false`)
					l.Advance(fault.settlingTime)
					l.ExpectMembers("once the callback works", callback.wantBothUp)
					l.ExpectLua("problem once the callback works", `return web.problem`, "nil")
				})
			})
		}
	}
}

func TestAFailedServerIsRemovedDespiteHangingCallbacks(t *testing.T) {
	policies := []string{
		`policy.primary { standby = hang }`,
		`policy.keepalived { quorum_up = hang }`,
		`policy.canary { share = hang, tag = "none", over = policy.weighted(hang) }`,
	}
	for _, policy := range policies {
		src := `local function hang() sleep("1h") end ` + policytest.CanaryWeb(policy)

		policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
			l.Advance(time.Minute)

			l.FailChecks("192.168.0.1:80")
			l.Advance(time.Minute)

			l.ExpectMembers("with "+policy, "192.168.0.2:80*1")
		})
	}
}

func TestAFailingCallbackFailsAPreview(t *testing.T) {
	const src = `
		limits { budget = "20ms" }
		virtual_server "10.0.0.1:80" {
			policy = policy.weighted(function() while true do end end),
			real_server "192.168.0.1:80",
			real_server "192.168.0.2:80",
		}`
	config := policytest.Load(t, "policy.lua", src, policy.Options{}).Config()

	_, err := control.Previewer{}.Preview(t.Context(), config, nil)

	policytest.ExpectContains(t, "preview", fmt.Sprint(err), "the weight function failed")
}

func TestBlueGreenUsesTheSorryServerIfItsCallbackHasNeverWorked(t *testing.T) {
	src := policytest.CanaryWeb(`policy.blue_green {
		blue = { "192.168.0.1:80" },
		green = { "192.168.0.2:80" },
		sorry_server = "192.168.0.9:80",
		active = function() error("no data") end,
	}`)

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(time.Minute)

		l.ExpectMembers("without an active group", "192.168.0.9:80*1")
	})
}

// At a cold start the virtual server is not in the kernel yet, and no server has a check result. The group that was
// active before must not get clients merely because its checks finish first.
func TestASwitchAtAColdStartWaitsForTheNewGroup(t *testing.T) {
	const slowOnGreen = `check.lua { every = "9s", timeout = "8s", function(rs)
		sleep(rs.name == "b" and 6 or 0)
		return true
	end }`
	const blueGreen = `policy.blue_green { blue = { "192.168.0.1:80" }, green = { "192.168.0.2:80" }, active = "blue" }`
	blue := policytest.CanaryWeb(blueGreen)
	green := strings.NewReplacer("asked", slowOnGreen, `"blue"`, `"green"`).Replace(blue)

	policytest.WithActivePolicy(t, blue, func(l *policytest.Live) {
		l.Advance(5 * time.Second)
		l.Load("") // An empty policy removes the virtual server, so the next load is a cold start.
		l.Advance(time.Second)

		l.Load(green)
		l.Advance(5 * time.Second)
		l.ExpectMembers("when only blue has responded", "")

		l.Advance(5 * time.Second)
		l.ExpectMembers("when both have responded", "192.168.0.2:80*1")
	})
}
