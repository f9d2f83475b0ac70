package library_test

import (
	"testing"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

func TestASlowStartOrACanaryMakesWRRTheDefaultScheduler(t *testing.T) {
	const (
		servers = `check = check.tcp {}, real_server "192.168.0.1:80", real_server "192.168.0.2:80" { tags = { canary = true } }, `
		canary  = `policy.canary { share = "5%" }`
		weighs  = `policy.weighted { function() return 10 end`
	)
	for fields, want := range map[string]string{
		servers + `slow_start = "30s"`:                                               "wrr",
		servers + `real_server "192.168.0.3:80" { slow_start = "30s" }`:              "wrr",
		servers + `policy = ` + canary:                                               "wrr",
		servers + `policy = ` + weighs + `, over = ` + canary + ` }`:                 "wrr",
		`servers_from = source.lua { function() return {} end }, slow_start = "30s"`: "wrr",

		servers:                               "wlc",
		servers + `slow_start = 0`:            "wlc",
		servers + `policy = ` + weighs + ` }`: "wlc",
		servers + `slow_start = "30s", scheduler = "wlc"`: "wlc",
		servers + `scheduler = "mh", policy = ` + canary:  "mh",
	} {
		policy := policytest.Load(t, "policy.lua", `virtual_server "10.0.0.1:80" { `+fields+` }`, policy.Options{})

		got := policy.Config().Services[0].Spec.Scheduler

		if got != want {
			t.Errorf("%s: the scheduler is %s, want %s", fields, got, want)
		}
	}
}
