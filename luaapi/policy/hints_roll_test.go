package policy_test

import "testing"

func TestARollThatLeavesAPortUndrainedGetsAHint(t *testing.T) {
	chdirToArchive(t, modulesWithChecks)
	const (
		web    = `local web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", real_server "192.168.0.2:80" } `
		tls    = `local tls = virtual_server "10.0.0.1:443" { name = "tls", real_server "192.168.0.2:443" } `
		twin   = `virtual_server "10.0.0.2:80" { real_server "192.168.0.1:80" } `
		plain  = `cron("0 3 * * *", roll { service = web, print }) `
		both   = `cron("0 3 * * *", roll { service = web, also = { tls }, print }) `
		noHint = `^$`
	)
	for _, c := range []struct{ code, want string }{
		{tls + plain, `^roll at policy.lua:2: 192.168.0.2:443 would still get clients from tls .* in also, .*$`},
		{plain + tls, `from tls`},
		{tls + twin + both, `192.168.0.1:80 would still get clients from .*10.0.0.2:80`},
		{tls + both, noHint},
		{tls + `cron("0 3 * * *", roll { service = web, also = {}, print })`, noHint},
		{plain + `virtual_server "10.0.0.1:443" { real_server "192.168.0.3:443" }`, noHint},
		{plain + `monitor "ssh" { check = check.tcp {}, real_server "192.168.0.1:22" }`, noHint},
	} {
		expectHints(t, web+c.code, c.want)
	}
}
