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

func TestANilAmongTheTagsOfConsulIsExplained(t *testing.T) {
	const policy = `virtual_server "10.0.0.1:80" { servers_from = source.consul { service = "web", tags = { "a", nil, "b" } } }`

	policytest.ExpectLoadError(t, policy, luaapi.Options{}, `:1: source.consul: field "tags": item 2 is nil`)
}
