package library_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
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

func TestTheValidationComparesTagsAsTextToo(t *testing.T) {
	const template = `virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80" { tags = { x = "1" } }, real_server "192.168.0.2:80" { tags = { x = 1 } }, policy = %s,
}`
	for source, want := range map[string]string{
		`policy.standard { backups = { tags = { x = 1 } } }`:                                                 "all real servers are backups",
		`policy.blue_green { blue = { tags = { x = 1 } }, green = { tags = { x = "1" } }, active = "blue" }`: "is already in blue",
	} {
		policytest.ExpectLoadError(t, fmt.Sprintf(template, source), policy.Options{}, want)
	}
}

// The manual invites users to copy policy.standard, and the copy of 0.18.0 has this shape.
func TestACopiedPolicyGetsItsMatcher(t *testing.T) {
	const src = `local parts, selector = require "policy.parts", { tags = { x = 1 } }
virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80" { tags = { x = "1" } }, real_server "192.168.0.2:80",
  policy = parts.with_matcher {
    decide = function(vs, matches) return (parts.split(vs.servers, function(rs) return matches(rs, selector) end)) end,
    check = function(vs, matches) assert(matches(vs.servers[1], selector)) end,
  },
}`
	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(time.Second)

		l.ExpectMembers("members", "192.168.0.1:80*1")
	})
}

func TestANilAmongTheTagsOfConsulIsExplained(t *testing.T) {
	const source = `virtual_server "10.0.0.1:80" { servers_from = source.consul { service = "web", tags = { "a", nil, "b" } } }`

	policytest.ExpectLoadError(t, source, policy.Options{}, `:1: source.consul: field "tags": item 2 is nil`)
}
