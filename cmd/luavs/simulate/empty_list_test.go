package simulate

import "testing"

func TestAnEmptyListStartsNoRemedyForAServerThatTheLastListTookOut(t *testing.T) {
	const policy = `virtual_server "10.0.0.1:80" { check = check.tcp {}, servers_from = source.dns { name = "web.test", port = 80 } }
		on("down", remedy { function(ev) exec.run { "restart", ev.server.ip } end })`
	for _, state := range []string{"drain", "maintenance"} {
		runStory(t, policy, `
			t:answer("exec.run", {}, { code = 0 })
			t:source("dns", { { addr = "192.168.0.1:80", state = "`+state+`" }, "192.168.0.2:80" })
			t:load "p.lua"
			t:wait "20s"
			t:server("192.168.0.1:80"):refuses()
			t:wait "20s"
			t:source("dns", {})
			t:wait "5m"
			t:expect_called("exec.run", {}, 0)`)
	}
}
