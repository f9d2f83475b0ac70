package library_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/luaapi/internal/policytest"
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

const ignoredEntries = "the policy ignores some entries of a list"

func TestANilInAnOptionOfAPolicyIsSkipped(t *testing.T) {
	expectDecisions(t, `policy.standard { backups = { nil, { b, nil, c } } }`, []decisionCase{
		{"backups", "a1 b1 c1", "", "a1"},
	})
	expectDecisions(t, `policy.standard { backups = { b, nil, { tags = "spare" } } }`, []decisionCase{
		{"an invalid selector", "a1 b1 c1", "", "a1 c1"},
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

// Versions up to 0.10.0 end these lists at the nil, and select the same servers.
func TestAListEndsAtANilIfTheRestWouldBeAnError(t *testing.T) {
	const template = `
local a, b, c = "192.168.0.1:80", "192.168.0.2:80", "192.168.0.3:80"
virtual_server "10.0.0.1:80" { real_server(a) { tags = { slot = "blue" } }, real_server(b), real_server(c), policy = %s }`
	const a, b, c = "192.168.0.1:80*1", " 192.168.0.2:80*1", " 192.168.0.3:80*1"
	for policy, want := range map[string]string{
		`policy.standard { quorum = 2, backups = { b, nil, c } }`:                                               a + c,
		`policy.standard { quorum = 3, backups = { { nil, c } } }`:                                              a + b + c,
		`policy.standard { backups = { b, c, nil, a } }`:                                                        a,
		`policy.blue_green { blue = { a, nil, b }, green = { b, c }, active = "blue" }`:                         a,
		`policy.blue_green { blue = { tags = { slot = "blue" } }, green = { b, c, nil, a }, active = "green" }`: b + c,
	} {
		policytest.WithActivePolicy(t, fmt.Sprintf(template, policy), func(l *policytest.Live) {
			l.Advance(time.Second)

			l.ExpectMembers(policy, strings.TrimSpace(want))
			l.ExpectLogged(ignoredEntries, 1)
		})
		withoutValidation := "function(vs) return " + policy + ".decide(vs) end"
		policytest.WithActivePolicy(t, fmt.Sprintf(template, withoutValidation), func(l *policytest.Live) {
			l.Advance(time.Second)

			l.ExpectMembers(withoutValidation, strings.TrimSpace(want))
		})
	}
}

// Users' copies of earlier policies validate a list only up to a nil, and select servers with parts.set.
func TestPartsSetEndsAtANil(t *testing.T) {
	got, err := policytest.ScriptOutput(t, `
local set = require("policy.parts").set { "192.168.0.1:80", nil, "192.168.0.2:80" }
print(set["192.168.0.1:80"])
print(set["192.168.0.2:80"])`)

	const want = "true, nil"
	if got != want || err != nil {
		t.Errorf("got %q and the error %v, want %q", got, err, want)
	}
}

func TestASharedPolicyIgnoresBackupsOnlyWhereTheyWouldBeAnError(t *testing.T) {
	const src = `
local a, b, c = "192.168.0.1:80", "192.168.0.2:80", "192.168.0.3:80"
local shared = policy.standard { backups = { nil, a, b } }
virtual_server "10.0.0.1:80" { real_server(a), real_server(b), policy = shared }
virtual_server "10.0.0.2:80" { real_server(a), real_server(b), real_server(c), policy = shared }`
	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(time.Second)

		l.Expect("with two servers", l.Members("tcp 10.0.0.1:80"), "192.168.0.1:80*1 192.168.0.2:80*1")
		l.Expect("with three servers", l.Members("tcp 10.0.0.2:80"), "192.168.0.3:80*1")
	})
}

// In versions up to 0.10.0 these backups count towards the quorum. The validation cannot tell that it needs them.
func TestOverlookedBackupsKeepCountingTowardsAQuorum(t *testing.T) {
	const template = `
local a, b, c, d = "192.168.0.1:80", "192.168.0.2:80", "192.168.0.3:80", "192.168.0.4:80"
local third = real_server(c) { tags = { zone = "b" } }
virtual_server "10.0.0.1:80" { servers_from = source.lua { function() return { a, b } end }, third, real_server(d), policy = %s }`
	const abc = "192.168.0.1:80*1 192.168.0.2:80*1 192.168.0.3:80*1"
	for _, backups := range []string{`{ d, third }`, `{ d, nil, c }`, `{ { d, nil, c } }`, `{ d, nil, { tags = { zone = "b" } } }`} {
		policy := "policy.standard { quorum = 3, backups = " + backups + " }"
		policytest.WithActivePolicy(t, fmt.Sprintf(template, policy), func(l *policytest.Live) {
			l.Advance(time.Second)

			l.ExpectMembers(backups, abc)
			l.ExpectLogged(ignoredEntries, 1)
		})
	}

	const withoutGaps = `policy.standard { quorum = 3, backups = { { d, nil }, nil } }`
	policytest.WithActivePolicy(t, fmt.Sprintf(template, withoutGaps), func(l *policytest.Live) {
		l.ExpectLogged(ignoredEntries, 0)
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

func TestPartsRespellAnAddressOnlyOnRequest(t *testing.T) {
	got, err := policytest.ScriptOutput(t, `
local parts, addr = require "policy.parts", "[2001:0db8::A]:80"
print(parts.address { addr })
print((next(parts.set { addr })))
print(parts.normal_address { addr })
print((next(parts.normal_set { addr })))`)

	const want = "[2001:0db8::A]:80, [2001:0db8::A]:80, [2001:db8::a]:80, [2001:db8::a]:80"
	if got != want || err != nil {
		t.Errorf("got %q and the error %v, want %q", got, err, want)
	}
}

func TestPoliciesThatAnEarlierVersionAcceptsStillLoad(t *testing.T) {
	const template = `
local a, b, unknown, capital = "[2001:db8::a]:80", "[2001:db8::b]:80", "[2001:db8::c]:80", "[2001:db8::B]:80"
local function filled_later()
  local blue, green = {}, {}
  local result = policy.blue_green { blue = blue, green = green, active = "blue" }
  blue[1], green[1] = a, b
  return result
end
virtual_server "[2001:db8::1]:80" { check = asked, real_server(a), real_server(b), policy = %s }`
	for policy, warnings := range map[string]int{
		`policy.standard { backups = { b, nil, unknown } }`:                                1,
		`policy.standard { backups = { nil, b }, panic = "30%" }`:                          1,
		`policy.standard { backups = { capital }, quorum = 2 }`:                            1,
		`policy.standard { backups = { nil, capital } }`:                                   0,
		`policy.standard { backups = { b, nil, asked } }`:                                  1,
		`policy.blue_green { blue = { a }, green = { b, capital }, active = "blue" }`:      1,
		`policy.blue_green { blue = { a, capital }, green = { b }, active = "blue" }`:      1,
		`policy.standard { backups = { { nil, asked } }, quorum = 2 }`:                     1,
		`policy.haproxy { backups = { b, nil, unknown } }`:                                 0,
		`policy.haproxy { use_server = { { a }, nil, true } }`:                             0,
		`policy.blue_green { blue = { a }, green = { b, nil, unknown }, active = "blue" }`: 1,
		`filled_later()`: 0,
	} {
		t.Run(policy, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(template, policy), func(l *policytest.Live) {
				l.ExpectLogged(ignoredEntries, warnings)
			})
		})
	}
}
