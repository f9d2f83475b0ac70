package policy_test

import (
	"fmt"
	"testing"

	"luavs/engine/control"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

func TestAServerOfAMonitorIsForwardedLikeThoseOfTheVirtualServer(t *testing.T) {
	for other, want := range map[string]string{
		`monitor "spares" { real_server "192.168.0.9:80" { weight = 3 } }`:         "80 dr weight 3",
		`monitor "spares" { real_server "192.168.0.9:80" { forward = "tunnel" } }`: "80 tunnel",
		`virtual_server "10.0.0.2:80" { real_server "192.168.0.9:80" }`:            "80 nat",
		`monitor "spares" { real_server "192.168.0.9:8080" }`:                      "8080 nat",
	} {
		src := "local other = " + other + `
			virtual_server "10.0.0.1:80" { forward = "dr", policy = function() return other:up() end }`
		config := policytest.Load(t, "web.lua", src, policy.Options{}).Config()

		steps, err := control.Previewer{}.Preview(t.Context(), config, nil)

		if err != nil {
			t.Fatal(err)
		}
		policytest.ExpectContains(t, other, fmt.Sprint(steps), "10.0.0.1:80 -> 192.168.0.9:"+want)
	}
}
