package library_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// This file tests nils and invalid entries in the blocks and groups of the keepalived syntax.

// A conditional entry, such as is_big and weight (2) or nil, leaves a nil in its list.
func TestANilInAKeepalivedListIsSkipped(t *testing.T) {
	const template = `require "keepalived"
virtual_server_group "web" { "10.0.0.1 80", GAP }
virtual_server "group web" {
  GAP lb_algo "rr", servers_from = source.dns { name = "web.test" },
  GAP real_server "192.168.0.1 80" { GAP HTTP_GET { GAP url { GAP path "/a", status_code { 200, GAP 204 } } } },
  real_server "192.168.0.2 80" { check = { check.tcp {}, GAP check.tcp { port = 81 } } },
  real_server "192.168.0.3 80" { MISC_CHECK { misc_path { "/bin/true", GAP "last" } } },
}`
	got := firstServiceSettings(t, strings.ReplaceAll(template, "GAP", "nil,"))
	want := firstServiceSettings(t, strings.ReplaceAll(template, "GAP", ""))

	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestAnInvalidEntryAfterANilIsAnError(t *testing.T) {
	const template = `require "keepalived"
virtual_server "10.0.0.1 80" {
  servers_from = source.dns { name = "web.test" },
  real_server "192.168.0.1 80" { weight = 2, HTTP_GET { nil, %s }, nil, %s }, nil, %s
}`
	tests := []struct{ inChecker, inServer, inService, want string }{
		{inChecker: `url { pth = "/" }`, want: `unknown field "pth"`},
		{inServer: `weight (3)`, want: "weight: is already set"},
		{inServer: `MISC_CHECK {}`, want: "misc_path is missing"},
		{inServer: `HTTP_GET { url { path "/a" }, url { pth = "/" } }`, want: `unknown field "pth"`},
		{inService: `real_server "192.168.0.2 80" { TCP_CHECK {}, weight "much" }`, want: "weight: want"},
		{inService: `real_server "192.168.0.1 80" { inhibit_on_failure }`, want: "is already in this virtual server"},
		{inService: `real_server "192.168.0.2 80" { slow_start = "soon" }`, want: `field "slow_start"`},
		{inService: `lb_algo "none"`, want: "lb_algo"},
		{inServer: `lthreshold (9), uthreshold (1)`, want: "threshold"},
	}
	for _, tt := range tests {
		src := fmt.Sprintf(template, tt.inChecker, tt.inServer, tt.inService)

		policytest.ExpectLoadError(t, src, policy.Options{}, tt.want)
	}
}

func TestAnInvalidItemAfterANilInAListOfKeepalivedIsAnError(t *testing.T) {
	const template = `require "keepalived"
virtual_server "10.0.0.1 80" {
  servers_from = source.dns { name = "web.test" },
  real_server "192.168.0.1 80" { HTTP_GET { url { status_code { 200, nil, %s } } }, check = { check.tcp {}, nil, %s } },
}`
	tests := []struct{ inCodes, inChecks, want string }{
		{inCodes: `"any"`, want: "status_code: want"},
		{inChecks: `"tcp"`, want: "want a check"},
	}
	for _, tt := range tests {
		src := fmt.Sprintf(template, tt.inCodes, tt.inChecks)

		policytest.ExpectLoadError(t, src, policy.Options{}, tt.want)
	}
}

func TestAGroupContinuesAfterANil(t *testing.T) {
	const src = `require "keepalived"
virtual_server_group "web" { "10.0.0.1 80", nil, "10.0.0.2 80" }
virtual_server "group web" { real_server "192.168.0.1 80" { TCP_CHECK {} } }`

	p := policytest.Load(t, "policy.lua", src, policy.Options{})

	var got []string
	for _, service := range p.Config().Services {
		for _, server := range service.Servers {
			got = append(got, fmt.Sprint(service.Spec.Addr, " to ", server.Destination.Addr))
		}
	}
	want := []string{"10.0.0.1:80 to 192.168.0.1:80", "10.0.0.2:80 to 192.168.0.1:80"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAGroupIsReadWhenItIsUsed(t *testing.T) {
	const src = `require "keepalived"
local addresses = setmetatable({ "10.0.0.1 80" }, { __index = function() error "no such address" end })
virtual_server_group "web" (addresses)
addresses[3] = "10.0.0.2 80"
virtual_server "group web" { real_server "192.168.0.1 80" { TCP_CHECK {} } }`

	p := policytest.Load(t, "policy.lua", src, policy.Options{})

	if got := len(p.Config().Services); got != 2 {
		t.Errorf("got %d virtual servers, want 2", got)
	}
}

func TestAnInvalidGroupIsAnErrorOnlyIfItIsUsed(t *testing.T) {
	const template = `require "keepalived"
virtual_server_group "web" %s
virtual_server %q { real_server "192.168.0.1 80" { TCP_CHECK {} } }`
	tests := []struct{ group, at, want string }{
		{`{ "10.0.0.1 80", false }`, "policy.lua:3:", `want lines such as "10.0.0.1 80" in its group, got false`},
		{`{ { "10.0.0.1 80" } }`, "policy.lua:3:", "in its group, got a table"},
		{`"10.0.0.1 80"`, "policy.lua:3:", `want a group such as { "10.0.0.1 80" }, got "10.0.0.1 80"`},
		{`{ "10.0.0.1 80", "10.0.0.1 80" }`, "policy.lua:3:", "is already declared"},
		{`{ "10.0.0.1 80", nil, false }`, "policy.lua:3:", "in its group, got false"},
	}
	for _, tt := range tests {
		policytest.ExpectLoadError(t, fmt.Sprintf(template, tt.group, "group web"), policy.Options{}, tt.at, tt.want)
		policytest.Load(t, "policy.lua", fmt.Sprintf(template, tt.group, "10.0.0.1 80"), policy.Options{})
	}
}
