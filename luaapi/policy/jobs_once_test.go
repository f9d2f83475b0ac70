package policy_test

import (
	"errors"
	"testing"

	"luavs/engine/config"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

func TestWhichJobsNeedOnce(t *testing.T) {
	const (
		web     = `local web = virtual_server "10.0.0.1:80" { check = check.tcp {}, real_server "192.168.0.1:80" } `
		pair    = `vrrp "web" { interface = "eth0", id = 51 } `
		cluster = `share { etcd = "http://127.0.0.1:2379", insecure = true } `
		restart = `local restart = roll { service = web, print } `
	)
	for source, want := range map[string]bool{
		`cron("0 3 * * *", print)`:                                     false,
		pair + `cron("0 3 * * *", print)`:                              true,
		`cron("0 3 * * *", { name = "backup" }, print) ` + cluster:     true,
		pair + `cron("0 3 * * *", { once = true }, print)`:             false,
		pair + `cron("0 3 * * *", print, { once = false })`:            false,
		pair + `cron("0~30 3 * * *", print)`:                           false,
		pair + `every("1h", print)`:                                    false,
		pair + restart + `cron("0 3 * * *", restart)`:                  false,
		pair + restart + `cron("0 3 * * *", function() restart() end)`: true,
	} {
		cfg := policytest.Load(t, "policy.lua", web+source, policy.Options{}).Config()

		err := config.RequireOnce(cfg)

		if errors.Is(err, config.ErrLacksOnce) != want {
			t.Errorf("%s: got the error %v, want one: %v", source, err, want)
		}
	}
}
