package library_test

import (
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// This file tests the built-in policy functions other than policy.standard.
//
// A row of a table has a name, the declared servers, the members of the IPVS table before the decision, and the wanted
// members. "b3" is server b with weight 3, and s is the sorry server, which serves when the others cannot. The suffix
// "-" means down, "?" not yet checked, and "!" in maintenance; see decisionCase.

func TestKeepalivedPolicyDecidesAsKeepalivedDoes(t *testing.T) {
	expectDecisions(t, `policy.keepalived {}`, []decisionCase{
		{"a failed server leaves", "a1 b1-", "a1 b1", "a1"},
	})
	expectDecisions(t, `policy.keepalived { inhibit_on_failure = true }`, []decisionCase{
		{"an inhibited server stays with weight 0", "a1 b1-", "a1 b1", "a1 b0"},
	})
	expectDecisions(t, `policy.keepalived { sorry_server = s, quorum = 5, hysteresis = 2 }`, []decisionCase{
		{"the quorum is lost at weight 2", "a2 b5-", "a2 b5", "s1"},
		{"the quorum is regained at weight 7", "a7 b5-", "s1", "a7"},
	})
	expectDecisions(t, `policy.keepalived { sorry_server = s, sorry_server_inhibit = true }`, []decisionCase{
		{"an inhibited sorry server waits with weight 0", "a1", "a1", "a1 s0"},
	})

	const weightedSorry = `policy.keepalived { sorry_server = { s, weight = 3 }, sorry_server_inhibit = true }`
	expectDecisions(t, weightedSorry, []decisionCase{
		{"an inhibited sorry server serves with its own weight", "a1-", "a1", "s3"},
	})

	const allInhibited = `policy.keepalived {
	  sorry_server = s, sorry_server_inhibit = true, inhibit_on_failure = true,
	}`
	expectDecisions(t, allInhibited, []decisionCase{
		{"the sorry server serves alongside inhibited servers", "a1-", "a1 s0", "a0 s1"},
	})
}

func TestLdirectordPolicyDecidesAsLdirectordDoes(t *testing.T) {
	expectDecisions(t, `policy.ldirectord { fallback = s }`, []decisionCase{
		{"a failed server leaves", "a1 b1-", "a1 b1", "a1"},
		{"the fallback serves when all are down", "a1- b1-", "a1", "s1"},
		{"a server that is up with weight 0 keeps the fallback out", "a0 b1-", "a0", "a0"},
	})
	expectDecisions(t, `policy.ldirectord { quiescent = true }`, []decisionCase{
		{"a quiescent server stays with weight 0", "a1 b1-", "a1 b1", "a1 b0"},
	})
	expectDecisions(t, `policy.ldirectord { quiescent = true, fallback = s }`, []decisionCase{
		{"the fallback serves alongside quiescent servers", "a1- b1-", "a1", "a0 b0 s1"},
	})
	expectDecisions(t, `policy.ldirectord { quiescent = true, fallback = a }`, []decisionCase{
		{"the fallback may be a declared server", "a1- b1-", "a1", "a1 b0"},
	})
}

func TestHAProxyPolicyDecidesAsHAProxyDoes(t *testing.T) {
	expectDecisions(t, `policy.haproxy {}`, []decisionCase{
		{"a failed server keeps its connections", "a1 b1-", "a1 b1", "a1 b0"},
	})
	expectDecisions(t, `policy.haproxy { shutdown_sessions = { b } }`, []decisionCase{
		{"shutdown_sessions removes only the servers listed", "a1 b1- c1-", "a1 b1 c1", "a1 c0"},
	})
	expectDecisions(t, `policy.haproxy { backups = { b } }`, []decisionCase{
		{"the backup serves when the others have weight 0", "a0 b1", "a1", "a0 b1"},
	})
	expectDecisions(t, `policy.haproxy { first = true }`, []decisionCase{
		{"first skips a server in maintenance", "a1! b1 c9", "a1", "a0 b1 c0"},
	})
	expectDecisions(t, `policy.haproxy { stick = true }`, []decisionCase{
		{"stick begins with the highest weight", "a1 b2", "", "a0 b2"},
		{"stick adopts the server in rotation", "a1 b1", "a0 b1", "a0 b1"},
	})
}

func TestWeightedPolicyTakesEachWeightFromAFunction(t *testing.T) {
	expectDecisions(t, `policy.weighted(function(rs) return rs.weight * 2.5 end)`, []decisionCase{
		{"weights are rounded", "a1 b2 c3-", "a1", "a3 b5"},
	})
	expectDecisions(t, `policy.weighted(function(rs) return 0.1 end)`, []decisionCase{
		{"a small weight becomes 1", "a1", "a1", "a1"},
	})
	expectDecisions(t, `policy.weighted(function(rs) return 0 end)`, []decisionCase{
		{"weight 0 stays 0", "a1", "a1", "a0"},
	})
	expectDecisions(t, `policy.weighted(function(rs) if rs.weight > 1 then return 7 end end)`, []decisionCase{
		{"nil keeps the declared weight", "a1 b2", "a1", "a1 b7"},
	})
}

func TestWeightedPolicyWeighsTheServersThatAnotherPolicyChooses(t *testing.T) {
	nineOver := func(policy string) string {
		return `policy.weighted { function(rs) return 9 end, over = ` + policy + ` }`
	}
	expectDecisions(t, nineOver(`policy.standard { sorry_server = s, on_down = "zero" }`), []decisionCase{
		{"a failed server keeps weight 0", "a1 b1-", "a1", "a9 b0"},
	})
	expectDecisions(t, nineOver(`policy.standard { sorry_server = s }`), []decisionCase{
		{"the sorry server keeps its weight", "a1- b1-", "a1", "s1"},
	})
	expectDecisions(t, nineOver(`function(vs) return { vs.servers[2] } end`), []decisionCase{
		{"the other policy may be a plain function", "a1 b1-", "a1", "b9"},
	})
}

// In the tests of policy.canary, the canary is server e, which has the tag e.
func TestCanaryPolicyScalesWeightsToGiveTheCanaryItsShare(t *testing.T) {
	expectDecisions(t, `policy.canary { share = "10%", tag = "e" }`, []decisionCase{
		{"equal weights stay equal", "a1 b1 c1 d1 e1", "", "a9 b9 c9 d9 e4"},
		{"the canary is down", "a1 b2 e1-", "", "a1 b2"},
		{"only the canary is up", "a1- b2- e1", "", "e1"},
		{"large weights are scaled down", "a65521 b2000000011 e1", "", "a2 b65535 e7282"},
	})
	expectDecisions(t, `policy.canary { share = "50%", tag = "e" }`, []decisionCase{
		{"weights keep their proportions", "a1 b3 e1", "", "a1 b3 e4"},
	})
	expectDecisions(t, `policy.canary { share = "20%", tag = "e" }`, []decisionCase{
		{"weights are as small as possible", "a100 b100 c100 d100 e100", "", "a1 b1 c1 d1 e1"},
	})
	expectDecisions(t, `policy.canary { share = "0.01%", tag = "e" }`, []decisionCase{
		{"a small share is not rounded to 0", "a1 b1 e1", "", "a9999 b9999 e2"},
	})
	expectDecisions(t, `policy.canary { share = "5%" }`, []decisionCase{
		{"without a canary the weights are unchanged", "a1 b2", "", "a1 b2"},
	})
	expectDecisions(t, `policy.canary { share = "100%", tag = "e" }`, []decisionCase{
		{"at the full share the others get weight 0", "a1 e1", "", "a0 e1"},
		{"at the full share the others serve if the canary is down", "a1 e1-", "", "a1"},
	})
}

// canaryOver returns a policy that gives server e a share of the traffic, among the servers that another chooses.
func canaryOver(share, policy string) string {
	return `policy.canary { tag = "e", share = ` + share + `, over = ` + policy + ` }`
}

func TestCanaryPolicyCombinesWithAnotherPolicy(t *testing.T) {
	const computedShare = `function() return "25%" end`
	expectDecisions(t, canaryOver(computedShare, `policy.standard { on_down = "drain" }`), []decisionCase{
		{"a function gives the share", "a1 e1", "", "a3 e1"},
	})
	expectDecisions(t, canaryOver(`"25%"`, `policy.weighted(function() return 7 end)`), []decisionCase{
		{"computed weights are scaled", "a1 e1", "", "a3 e1"},
	})
	expectDecisions(t, canaryOver(`"50%"`, `policy.standard { on_down = "zero" }`), []decisionCase{
		{"a failed server keeps weight 0", "a1 b1- e2", "", "a1 b0 e1"},
	})
}

// A share of zero rolls the canary back, so the other policy must not rely on it to serve clients.
func TestACanaryWithAShareOfZeroGetsNoTraffic(t *testing.T) {
	expectDecisions(t, `policy.canary { share = "0%", tag = "e" }`, []decisionCase{
		{"it has weight 0", "a1 b2 e1", "", "a1 b2 e0"},
	})
	expectDecisions(t, canaryOver(`"0.0%"`, `policy.standard { sorry_server = s }`), []decisionCase{
		{"it does not keep the sorry server out", "a1- e1", "", "e0 s1"},
	})
	expectDecisions(t, canaryOver(`"0%"`, `policy.standard { minimum_up = 1 }`), []decisionCase{
		{"it does not count for minimum_up", "a1- e1", "", "a1 e0"},
	})
	expectDecisions(t, canaryOver(`"0%"`, `function(vs) return { vs:up()[1], vs:find(e) } end`), []decisionCase{
		{"a plain function can find it, but does not get it from up", "e1 a1", "", "a1 e0"},
	})
}

func TestFractionalWeightsFromAPolicyFunctionAreRounded(t *testing.T) {
	const policy = `function(vs) return { { vs.servers[1], weight = 0.2 }, { vs.servers[2], weight = 2.5 } } end`
	expectDecisions(t, policy, []decisionCase{
		{"to the nearest positive integer", "a9 b9", "", "a1 b3"},
	})
}

func TestPrimaryPolicyChoosesOneServer(t *testing.T) {
	expectDecisions(t, `policy.primary {}`, []decisionCase{
		{"the first that is up takes over", "a1-99 b1 c1", "a1", "b1"},
		{"there is no failback by default", "a1 b1", "b1", "b1"},
		{"one of several members remains", "a1 b1", "a1 b1", "a1"},
		{"maintenance and weight 0 are skipped", "a1! b0 c1", "b1", "c1"},
		{"a member of unknown state keeps its clients", "a1 b1?", "b1", "b1"},
		{"a cold start waits for the result of the first server", "a1? b1", "", ""},
	})
	expectDecisions(t, `policy.primary { roles = false, failback = true, on_down = "zero" }`, []decisionCase{
		{"failback returns to the first server", "a1 b1", "b1", "a1 b0"},
	})
	expectDecisions(t, `policy.primary { sorry_server = s }`, []decisionCase{
		{"the sorry server serves when all are down", "a1- b1-", "a1", "s1"},
	})
}

// blueGreenWith returns a policy whose blue servers are a and b, and whose green servers are c, d and e.
func blueGreenWith(fields string) string {
	return `policy.blue_green { blue = { a, b }, green = { c, d, e }, ` + fields + ` }`
}

func TestBlueGreenPolicyServesFromTheActiveGroup(t *testing.T) {
	expectDecisions(t, blueGreenWith(`active = "blue"`), []decisionCase{
		{"blue serves", "a1 b1 c1 d1 e1", "", "a1 b1"},
		{"a failed server leaves", "a1 b1- c1 d1 e1", "a1 b1", "a1"},
	})
	expectDecisions(t, blueGreenWith(`active = "blue", sorry_server = s`), []decisionCase{
		{"the sorry server replaces a failed group", "a1- b1- c1 d1 e1", "a1 b1", "s1"},
	})
	expectDecisions(t, blueGreenWith(`active = "green", on_down = "zero"`), []decisionCase{
		{"all other servers stay with weight 0", "a1 b1 c1 d1 e1-", "a1 b1", "a0 b0 c1 d1 e0"},
	})

	const computed = `active = function(vs) return #vs.servers == 5 and "green" or "blue" end`
	expectDecisions(t, blueGreenWith(computed), []decisionCase{
		{"a function names the group", "a1 b1 c1 d1 e1", "", "c1 d1 e1"},
	})
}

func TestBlueGreenPolicySwitchesOnlyToAGroupThatCanServe(t *testing.T) {
	expectDecisions(t, blueGreenWith(`active = "green"`), []decisionCase{
		{"green takes over", "a1 b1 c1 d1 e1", "a1 b1", "c1 d1 e1"},
		{"blue stays while green has only weight 0", "a1 b0 c0 d0 e1-", "a1 b0", "a1 b0"},
	})
	expectDecisions(t, blueGreenWith(`active = "green", minimum_up = 2`), []decisionCase{
		{"blue stays while green is below the minimum", "a1 b1 c1 d1- e1-", "a1 b1", "a1 b1"},
		{"the rest of blue stays while green is down", "a1 b1- c1- d1- e1-", "a1 b1", "a1"},
		{"the rest of blue stays while green is no larger", "a1 b1- c1 d1- e1-", "a1 b1", "a1"},
		{"blue does not return after the switch", "a1 b1- c1- d1- e1-", "c1 d1", ""},
		{"green takes over at the minimum", "a1 b1 c1 d1 e1-", "a1 b1", "c1 d1"},
		{"green takes over below the minimum if blue is down", "a1- b1- c1 d1- e1-", "a1 b1", "c1"},
	})
}

func TestBlueGreenPolicyReturnsToTheInactiveGroupOnlyWithFallBack(t *testing.T) {
	expectDecisions(t, blueGreenWith(`active = "green"`), []decisionCase{
		{"by default no server replaces a failed group", "a1 b1 c1- d1- e1-", "c1 d1 e1", ""},
	})
	expectDecisions(t, blueGreenWith(`active = "green", fall_back = true`), []decisionCase{
		{"blue replaces a failed green", "a1 b1 c1- d1- e1-", "c1 d1 e1", "a1 b1"},
		{"green returns when it recovers", "a1 b1 c1 d1- e1-", "a1 b1", "c1"},
	})
	expectDecisions(t, blueGreenWith(`active = "blue", fall_back = true, minimum_up = 2`), []decisionCase{
		{"blue stays if both groups are below the minimum", "a1 b1- c1 d1- e1-", "a1 b1", "a1"},
		{"green serves below the minimum if blue is down", "a1- b1- c1 d1- e1-", "a1 b1", "c1"},
	})
}

func TestKeepalivedPolicyCallsItsQuorumFunctionsAtEachChange(t *testing.T) {
	// The check named asked is the mock check of WithActivePolicy.
	const policy = `
calls = {}
virtual_server "10.0.0.1:80" {
  check = asked, real_server "192.168.0.1:80",
  policy = policy.keepalived {
    quorum_up   = function(ev) calls[#calls + 1] = "up" end,
    quorum_down = function(ev) calls[#calls + 1] = "down" end,
  },
}`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.FailChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)
		l.PassChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)

		l.ExpectLua("calls", `return table.concat(calls, " ")`, "up down up")
	})
}

// In the other order, the virtual server would briefly be empty and refuse clients.
func TestABlueGreenSwitchAddsTheNewServersBeforeItRemovesTheOld(t *testing.T) {
	// Each change of the IPVS table is a line that begins with "+" for an addition or "-" for a removal.
	const policy = `
colour, signs = "blue", ""
local function record_signs(ev)
  for _, line in ipairs(ev.changes) do signs = signs .. line:sub(1, 1) end
end
local web = virtual_server "10.0.0.1:80" {
  check = asked, real_server "192.168.0.1:80", real_server "192.168.0.2:80",
  policy = policy.blue_green {
    blue = { "192.168.0.1:80" }, green = { "192.168.0.2:80" },
    active = function() return colour end,
  },
  on = { change = record_signs },
}
function switch_to(new_colour)
  colour, signs = new_colour, ""
  web:decide()
end`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.RunLua(`switch_to "green"`)
		l.Advance(time.Second)
		l.ExpectMembers("after the switch to green", "192.168.0.2:80*1")
		l.ExpectLua("the order of changes", `return signs`, "+-")

		l.RunLua(`switch_to "blue"`)
		l.Advance(time.Second)
		l.ExpectMembers("after the switch to blue", "192.168.0.1:80*1")
		l.ExpectLua("the order of changes", `return signs`, "+-")
	})
}

func TestWeightedPolicyRunsAtTheShorterOfTwoIntervals(t *testing.T) {
	const policy = `
active = "blue"
virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80", real_server "192.168.0.2:80",
  policy = policy.weighted { function() return 7 end, every = "1h", over = policy.blue_green {
    blue = { "192.168.0.1:80" }, green = { "192.168.0.2:80" }, active = function() return active end, every = "2s",
  } },
}`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(time.Minute)

		l.RunLua(`active = "green"`)
		l.Advance(3 * time.Second)

		l.ExpectMembers("after the switch", "192.168.0.2:80*7")
	})
}

func TestAnInhibitedSorryServerKeepsItsSettings(t *testing.T) {
	service := loadLetterService(t, `policy = policy.keepalived { sorry_server = { s, forward = "tunnel" }, sorry_server_inhibit = true }`)

	resting := mustDecide(t, service, letterView(t, service, "a1", "")).Members[1]
	serving := mustDecide(t, service, letterView(t, service, "a1-", "")).Members[0]

	if resting.Forward != serving.Forward || serving.Weight == 0 {
		t.Errorf("the sorry server rests as %+v, and serves as %+v", resting, serving)
	}
}
