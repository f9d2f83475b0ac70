package luaapi

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine"
	"luavs/engine/model"
)

// The built-in policies call functions that the user provides. These tests make those callbacks fail or hang.
// The members of a virtual server are its real servers in the kernel, each written as ADDRESS*WEIGHT.

// pair declares a virtual server with the given policy and two servers, of which the second is a canary. Its check,
// "asked", comes from withActivePolicy and passes until a test calls failChecks.
func pair(policy string) string {
	return `web = virtual_server "10.0.0.1:80" { check = asked, policy = ` + policy + `,
		real_server "192.168.0.1:80" { name = "a" },
		real_server "192.168.0.2:80" { name = "b", tags = { canary = true } },
	}`
}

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
					%s`, fault.code, callback.result, pair(callback.policy))

				withActivePolicy(t, "broken = false"+src, func(l *live) {
					l.advance(fault.settlingTime)

					l.run(`broken = true`)
					l.failChecks("192.168.0.1:80")
					l.advance(fault.settlingTime)
					l.expectMembers("while the first server is down", callback.wantSecond)

					l.passChecks("192.168.0.1:80")
					l.advance(fault.settlingTime)
					l.expectMembers("after it has recovered", callback.wantBothUp)
					problem := l.lua(`return web.problem`)
					l.expectIn("problem", problem, callback.name+" function failed")
					l.expectIn("problem", problem, fault.wantReason)

					l.load("broken = true" + src)
					l.advance(fault.settlingTime)
					l.expectMembers("after a reload", callback.wantBothUp)

					l.run(`broken = false`)
					l.advance(fault.settlingTime)
					l.expectMembers("once the callback works", callback.wantBothUp)
					l.expectLua("problem once the callback works", `return web.problem`, "nil")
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
		src := `local function hang() sleep("1h") end ` + pair(policy)

		withActivePolicy(t, src, func(l *live) {
			l.advance(time.Minute)

			l.failChecks("192.168.0.1:80")
			l.advance(time.Minute)

			l.expectMembers("with "+policy, "192.168.0.2:80*1")
		})
	}
}

func TestAFailingCallbackFailsAPreview(t *testing.T) {
	const src = `
		virtual_server "10.0.0.1:80" {
			policy = policy.weighted(function() while true do end end),
			real_server "192.168.0.1:80",
			real_server "192.168.0.2:80",
		}`
	config := load(t, "policy.lua", src, Options{}).Config()

	_, err := engine.Previewer{}.Preview(t.Context(), config, nil)

	expectContains(t, "preview", fmt.Sprint(err), "the weight function failed")
}

func TestBlueGreenUsesTheSorryServerIfItsCallbackHasNeverWorked(t *testing.T) {
	src := pair(`policy.blue_green {
		blue = { "192.168.0.1:80" },
		green = { "192.168.0.2:80" },
		sorry_server = "192.168.0.9:80",
		active = function() error("no data") end,
	}`)

	withActivePolicy(t, src, func(l *live) {
		l.advance(time.Minute)

		l.expectMembers("without an active group", "192.168.0.9:80*1")
	})
}

// At a cold start the virtual server is not in the kernel yet, and no server has a check result. The group that was
// active before must not get clients merely because its checks finish first.
func TestASwitchAtAColdStartWaitsForTheNewGroup(t *testing.T) {
	const slowOnGreen = `check.lua { every = "9s", timeout = "8s", function(rs)
		sleep(rs.name == "b" and 6 or 0)
		return true
	end }`
	blue := pair(`policy.blue_green { blue = { "192.168.0.1:80" }, green = { "192.168.0.2:80" }, active = "blue" }`)
	green := strings.NewReplacer("asked", slowOnGreen, `"blue"`, `"green"`).Replace(blue)

	withActivePolicy(t, blue, func(l *live) {
		l.advance(5 * time.Second)
		l.load("") // An empty policy removes the virtual server, so the next load is a cold start.
		l.advance(time.Second)

		l.load(green)
		l.advance(5 * time.Second)
		l.expectMembers("when only blue has responded", "")

		l.advance(5 * time.Second)
		l.expectMembers("when both have responded", "192.168.0.2:80*1")
	})
}
