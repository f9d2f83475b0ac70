package library_test

import (
	"strings"
	"testing"
)

func TestABuiltInPolicySaysWhyItDepartsFromThePlainCase(t *testing.T) {
	// The servers are written as in a decisionCase. An empty want means that there must be no reason.
	for _, c := range []struct{ policy, servers, want string }{
		{`standard { panic = "50%" }`, "a1 b1 c1-", ""},
		{`standard { panic = "50%" }`, "a1 b1- c1-", `panic = "50%"`},
		{`standard { minimum_up = 2 }`, "a1 b1- c1-", "minimum_up = 2"},
		{`standard { max_ejection = "10%", minimum_up = 1 }`, "a1 b1- c1-", `max_ejection = "10%"`},
		{`standard { backups = { b } }`, "a1- b1", "the backups of tier 1 serve"},
		{`standard {}`, "a1-", ""},
		{`keepalived { quorum = 2, sorry_server = s }`, "a1 b1-", "quorum = 2"},
		{`standard { sorry_server = s }`, "a1-", ""},
		{`primary {}`, "a1-", ""},
		{`ldirectord { fallback = s }`, "a1-", ""},
		{`haproxy { backups = { b } }`, "a1 b1", ""},
		{`haproxy { backups = { b } }`, "a1- b1", "a backup serves"},
		{`haproxy { first = true }`, "a1 b1", "with first"},
		{`haproxy { stick = true }`, "a1 b1", "with stick"},
		{`primary {}`, "a1 b1-", ""},
		{`primary { roles = false }`, "a1 b1", "until it fails"},
		{`blue_green { blue = { a, b }, green = { c, d, e }, active = "blue" }`, "a1 c1", "blue is the active group"},
		{`canary { share = "2.5%", tag = "e" }`, "a1 e1", "get 2.5% of"},
		{`canary { share = "5%", tag = "e" }`, "a1- e1", "they get all traffic"},
		{`canary { share = "5%", tag = "e", over = policy.standard { minimum_up = 2 } }`, "a1- e1", "not up; the canaries"},
		{`weighted(function() return 2 end)`, "a1", ""},
		{`weighted(function() return 0 end)`, "a1", "returns 0"},
	} {
		service := loadLetterService(t, "policy = policy."+c.policy)

		got := mustDecide(t, service, letterView(t, service, c.servers, "")).Reason

		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s with %s: got the reason %q, want %q", c.policy, c.servers, got, c.want)
		}
	}
}
