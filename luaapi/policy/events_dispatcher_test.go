package policy_test

import (
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/policy"
)

// stepRecorder begins a policy whose handlers record that they have run.
const stepRecorder = `
	steps = {}
	local function record(step) return function() table.insert(steps, step) end end
	local function forever() while true do sleep "1s" end end
	virtual_server "10.0.0.1:80" {
		check = asked, policy = policy.standard { quorum = 3 },
		real_server "192.168.0.1:80", real_server "192.168.0.2:80", real_server "192.168.0.3:80",
	}
`

const listSteps = `return table.concat(steps, " ")`

func TestSetUpHandlersKeepTheirOrderAndOvertakeALoop(t *testing.T) {
	const src = stepRecorder + `
		on({ "start", "reload" }, function() sleep "2s" record "slow" () end)
		on({ "start", "reload" }, record "second")
		on({ "start", "reload" }, forever)
		on({ "start", "reload" }, record "last")`
	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		for _, event := range []string{"start", "reload"} {
			l.Advance(3*time.Second + policy.IdleSetUpPatience)
			l.ExpectLua(event, listSteps, "slow second last")
			l.Load(src)
		}
		l.ExpectLogged("set-up handler has not returned", 2)
	})
}

func TestAHandlerThatNeverReturnsHoldsUpOnlyItsLane(t *testing.T) {
	for name, handlers := range map[string]string{
		"a problem after set-up": `on("start", forever) every("1s", error)
			on("problem", function(ev) if not ev.service then record "ran" () end end)`,
		"a quorum after a change":   `on("change", forever) on("quorum_lost", record "ran")`,
		"a remedy after set-up":     `on("start", forever) on("down", remedy { record "ran" })`,
		"a remedy after the user's": `on("down", forever) on("down", remedy { record "ran" })`,
	} {
		policytest.WithActivePolicy(t, stepRecorder+handlers, func(l *policytest.Live) {
			l.Advance(5 * time.Second)
			l.FailChecks("192.168.0.1:80")
			l.Advance(2 * time.Minute)
			l.ExpectLua(name, `return steps[1]`, "ran")
		})
	}
}

func TestAnEventThatWaitsForLongIsLogged(t *testing.T) {
	policytest.WithActivePolicy(t, stepRecorder+`on("up", forever) on("down", record "down")`, func(l *policytest.Live) {
		l.Advance(5 * time.Second)
		l.FailChecks("192.168.0.1:80")
		l.Advance(2 * work.LongWait)
		l.ExpectLogged("event is waiting for an earlier handler", 1)
	})
}
