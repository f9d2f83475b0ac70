package library_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/luaapi"
	"luavs/luaapi/internal/policytest"
)

func TestASelectorComparesTagsAsText(t *testing.T) {
	const (
		template = `local shared = {}
virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80", real_server "192.168.0.2:80" { tags = { x = %s } },
  policy = policy.standard { backups = { tags = { x = %s } } },
}`
		matched   = "192.168.0.1:80*1"
		unmatched = "192.168.0.1:80*1 192.168.0.2:80*1"
	)
	for _, tt := range []struct{ tag, wanted, members string }{
		{`"true"`, `true`, matched},
		{`false`, `"false"`, matched},
		{`7`, `"7"`, matched},
		{`"202401011200001"`, `202401011200001`, matched},
		{`"0.00001"`, `0.00001`, matched},
		{`shared`, `shared`, matched},
		{`{}`, `{}`, unmatched},
		{`"false"`, `true`, unmatched},
		{`"07"`, `7`, unmatched},
		{`nil`, `false`, unmatched},
		{`nil`, `"nil"`, unmatched},
	} {
		policytest.WithActivePolicy(t, fmt.Sprintf(template, tt.tag, tt.wanted), func(l *policytest.Live) {
			l.Advance(time.Second)

			l.ExpectMembers("with the tag "+tt.tag+" and the selector "+tt.wanted, tt.members)
		})
	}
}

// Versions up to 0.11.0 accept these policies, and select the same servers.
func TestTagsKeepTheirTypesIfTextWouldBeAnError(t *testing.T) {
	const template = `local a, b = "192.168.0.1:80", "192.168.0.2:80"
virtual_server "10.0.0.1:80" {
  real_server(a) { tags = { x = "1" } }, real_server(b) { tags = { x = 1, backup = "true" } }, policy = %s,
}`
	const a, b = "192.168.0.1:80*1", "192.168.0.2:80*1"
	for policy, want := range map[string]string{
		`policy.standard { backups = { tags = { x = 1 } } }`:                                                 a,
		`policy.standard { backups = { nil, { tags = { x = 1 } } } }`:                                        a,
		`policy.standard { quorum = 2, backups = { tags = { backup = true } } }`:                             a + " " + b,
		`policy.blue_green { blue = { tags = { x = 1 } }, green = { tags = { x = "1" } }, active = "blue" }`: b,
		`policy.blue_green { blue = { tags = { x = 1 } }, green = { nil, a }, active = "green" }`:            a,
	} {
		t.Run(policy, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(template, policy), func(l *policytest.Live) {
				l.Advance(time.Second)

				l.ExpectMembers(policy, want)
				l.ExpectLogged("the policy matches only tags of the same type", 1)
			})
		})
	}
}

// Users' copies of earlier policies validate their servers with parts.matches.
func TestPartsMatchesComparesTypes(t *testing.T) {
	_, err := policytest.ScriptOutput(t, `assert(not require("policy.parts").matches({ tags = { x = "1" } }, { tags = { x = 1 } }))`)
	if err != nil {
		t.Error(err)
	}
}

func TestANilAmongTheTagsOfConsulIsExplained(t *testing.T) {
	const policy = `virtual_server "10.0.0.1:80" { servers_from = source.consul { service = "web", tags = { "a", nil, "b" } } }`

	policytest.ExpectLoadError(t, policy, luaapi.Options{}, `:1: source.consul: field "tags": item 2 is nil`)
}
