package language_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/internal/testkit/policytest"
)

// A Lua check can set its server's weight by assignment, or by its third result. That result is a weight, a percentage
// of the declared weight, or a signed amount to add to it. IPVS accepts only integers.
func TestWeightsThatACheckComputesAreRounded(t *testing.T) {
	const template = `
virtual_server "10.0.0.1:80" {
  check = check.lua { function(rs) %s end },
  real_server "192.168.0.1:80" { weight = 10 },
}`
	tests := []struct{ name, code, wantWeight string }{
		{"a fraction", `return true, "", 100 / 3`, "33"},
		{"a tiny weight does not become 0", `return true, "", 1e-9`, "1"},
		{"0 stays 0", `return true, "", 0`, "0"},
		{"infinity is ignored", `return true, "", 1 / 0`, "10"},
		{"NaN is ignored", `return true, "", 0 / 0`, "10"},
		{"a fraction as a string", `return true, "", ".4"`, "1"},
		{"a percentage", `return true, "", "49.9%"`, "5"},
		{"a difference", `return true, "", "-1.6"`, "8"},
		{"an assignment", `rs.weight = 2.5 return true`, "3"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(template, tt.code), func(l *policytest.Live) {
				l.Advance(5 * time.Second)

				l.ExpectMembers("after the check", "192.168.0.1:80*"+tt.wantWeight)
			})
		})
	}
}

func TestAnOperatorsWeightZeroOutweighsAComputedWeight(t *testing.T) {
	for _, field := range []string{
		`policy = policy.weighted(function() return 50 end)`,
		`check = check.lua { function() return true, "", 50 end }`,
	} {
		source := `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" { name = "web1" }, ` + field + ` }`
		policytest.WithActivePolicy(t, source, func(l *policytest.Live) {
			l.Advance(5 * time.Second)
			l.Order(request.Command{Do: request.DoWeight, Server: "web1", Weight: new(0)})
			l.Advance(5 * time.Second)
			l.ExpectMembers("at weight 0", "192.168.0.1:80*0")

			l.Load(source)
			l.Advance(5 * time.Second)
			l.ExpectMembers("after a reload", "192.168.0.1:80*0")

			l.Order(request.Command{Do: request.DoWeight, Server: "web1", Weight: new(3)})
			l.Advance(5 * time.Second)
			l.ExpectMembers("at another weight", "192.168.0.1:80*50")
		})
	}
}
