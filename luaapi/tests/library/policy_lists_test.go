package library_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// This file tests how the built-in policies read lists of servers: nils, spellings of addresses and later changes.

func TestPoliciesRecogniseAServerHoweverItsAddressIsWritten(t *testing.T) {
	const template = `
local a, b = "[2001:0db8::A]:80", "[2001:db8:0::B]:80"
local second = real_server(b)
virtual_server "[2001:db8::1]:80" { check = asked, real_server(a), second, policy = %s }
%s`
	const (
		bothFail   = `health["[2001:db8::a]:80"], health["[2001:db8::b]:80"] = false, false`
		onlyFirst  = "[2001:db8::a]:80*1"
		firstOfTwo = "[2001:db8::a]:80*1 [2001:db8::b]:80*0"
		lastOfTwo  = "[2001:db8::a]:80*0 [2001:db8::b]:80*1"
	)
	tests := []struct{ policy, failures, want string }{
		{policy: `policy.standard { backups = { b } }`, want: onlyFirst},
		{policy: `policy.standard { backups = { second } }`, want: onlyFirst},
		{policy: `policy.blue_green { blue = { a }, green = { b }, active = "blue" }`, want: onlyFirst},
		{policy: `policy.haproxy { backups = { b } }`, want: firstOfTwo},
		{policy: `policy.haproxy { use_server = { { b } } }`, want: lastOfTwo},
		{policy: `policy.standard { sorry_server = b, on_down = "zero" }`, failures: bothFail, want: lastOfTwo},
		{policy: `policy.ldirectord { fallback = b, quiescent = true }`, failures: bothFail, want: lastOfTwo},
	}
	for _, tt := range tests {
		t.Run(tt.policy, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(template, tt.policy, tt.failures), func(l *policytest.Live) {
				l.Advance(5 * time.Second)

				l.Expect("members", l.Members("tcp [2001:db8::1]:80"), tt.want)
			})
		})
	}
}

func TestANilInAnOptionOfAPolicyIsSkipped(t *testing.T) {
	expectDecisions(t, `policy.standard { backups = { nil, { b, nil, c } } }`, []decisionCase{
		{"backups", "a1 b1 c1", "", "a1"},
	})
	expectDecisions(t, `policy.standard { quorum = 2, backups = { nil, c } }`, []decisionCase{
		{"with a quorum", "a1 b1 c1", "", "a1 b1"},
		{"without a quorum", "a1 b1- c1", "", "c1"},
	})
	expectDecisions(t, `policy.haproxy { backups = { b, nil, c } }`, []decisionCase{
		{"HAProxy's backups", "a1 b1 c1", "", "a1 b0 c0"},
	})
	expectDecisions(t, `policy.haproxy { use_server = { { a }, nil, { c } } }`, []decisionCase{
		{"rules", "a1- b1 c1", "", "a0 b0 c1"},
	})
	expectDecisions(t, `policy.blue_green { blue = { a, nil, b }, green = { c, d, e }, active = "blue" }`, []decisionCase{
		{"groups", "a1 b1 c1", "", "a1 b1"},
	})
}

func TestAListMayHaveAnyGap(t *testing.T) {
	expectDecisions(t, `policy.standard { backups = { [2e9] = b, [1e9] = { [1e9] = c } } }`, []decisionCase{
		{"tiers", "a1- b1 c1", "", "c1"},
	})
	expectDecisions(t, `policy.haproxy { use_server = { { a }, [1e9] = { c } } }`, []decisionCase{
		{"rules", "a1- b1 c1", "", "a0 b0 c1"},
	})
}

func TestAPolicyCanChangeItsBackupsAndRulesWhileItRuns(t *testing.T) {
	const template = `
list = { %s }
web = virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80" { tags = { zone = "a" } }, real_server "192.168.0.2:80" { tags = { zone = "b" } },
  policy = %s,
}`
	tests := []struct{ item, policy, change string }{
		{`tags = { zone = "b" }`, `policy.standard { backups = list, on_down = "zero" }`, `list.tags = { zone = "a" }`},
		{`"192.168.0.2:80"`, `policy.standard { backups = { list }, on_down = "zero" }`, `list[1] = "192.168.0.1:80"`},
		{`{ "192.168.0.1:80" }`, `policy.haproxy { use_server = list }`, `list[1] = { "192.168.0.2:80" }`},
	}
	for _, tt := range tests {
		policytest.WithActivePolicy(t, fmt.Sprintf(template, tt.item, tt.policy), func(l *policytest.Live) {
			l.Advance(time.Minute)

			l.RunLua(tt.change + " web:decide()")
			l.Advance(time.Second)

			l.ExpectLua(tt.policy, "return web.servers[2].serving and not web.servers[1].serving", "true")
		})
	}
}

func TestPartsRespellAddressesAndSkipNils(t *testing.T) {
	got, err := policytest.ScriptOutput(t, `
local parts, addr = require "policy.parts", "[2001:0db8::A]:80"
print(parts.address { addr })
print((next(parts.set { nil, addr })))
print(parts.normal_address { addr })
print((next(parts.normal_set { nil, addr })))
print(parts.set { 443 } [443])`)

	want := strings.Repeat("[2001:db8::a]:80, ", 4) + "true"
	if got != want || err != nil {
		t.Errorf("got %q and the error %v, want %q", got, err, want)
	}
}

func TestEveryEntryOfAListIsValidated(t *testing.T) {
	const template = `
local a, b, unknown, capital = "[2001:db8::a]:80", "[2001:db8::b]:80", "[2001:db8::c]:80", "[2001:db8::B]:80"
virtual_server "[2001:db8::1]:80" { real_server(a), real_server(b), policy = %s }`
	for source, want := range map[string]string{
		`policy.standard { backups = { b, nil, unknown } }`:                                "is not a real server",
		`policy.standard { backups = { { nil, unknown } } }`:                               "is not a real server",
		`policy.standard { backups = { b, nil, { tags = "spare" } } }`:                     "want either addresses, or tags",
		`policy.standard { backups = { b, nil, a } }`:                                      "all real servers are backups",
		`policy.standard { backups = { nil, b }, panic = "30%" }`:                          "panic cannot be combined",
		`policy.standard { backups = { capital }, quorum = 2 }`:                            "the quorum can never be gained",
		`policy.blue_green { blue = { a, capital }, green = { b }, active = "blue" }`:      "is already in blue",
		`policy.blue_green { blue = { a }, green = { b, nil, unknown }, active = "blue" }`: "is not a real server",
		`policy.haproxy { backups = { b, nil, unknown } }`:                                 "is not the address of a real server",
		`policy.haproxy { use_server = { { a }, nil, true } }`:                             "want a list of rules",
	} {
		policytest.ExpectLoadError(t, fmt.Sprintf(template, source), policy.Options{}, want)
	}
}

func TestTheGroupsOfBlueGreenMayBeFilledAfterItsCall(t *testing.T) {
	const src = `
local a, b, blue, green = "192.168.0.1:80", "192.168.0.2:80", {}, {}
local switch = policy.blue_green { blue = blue, green = green, active = "green" }
blue[1], green[1] = a, b
virtual_server "10.0.0.1:80" { real_server(a), real_server(b), policy = switch }`
	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(time.Second)

		l.ExpectMembers("members", "192.168.0.2:80*1")
	})
}
