package simulate

import "testing"

func TestMustReportsAFailedCallWhereverItRuns(t *testing.T) {
	const site = `web = virtual_server "10.0.0.1:80" {
		check = check.tcp {}, real_server "192.168.0.1:80", real_server "192.168.0.2:80", real_server "192.168.0.3:80",
	}
	local function act() must(exec.run { "deploy" }) end
	`
	for name, use := range map[string]string{
		"a job":     `every("10s", act)`,
		"a handler": `on("down", act)`,
		"a task":    `on("down", function() spawn(act) end)`,
		"a remedy":  `on("down", remedy { act })`,
		"a roll":    `after("5s", roll { service = web, act })`,
	} {
		t.Run(name, func(t *testing.T) {
			runStory(t, site+use, `
				t:answer("exec.run", {}, { code = 255, text = "Permission denied" })
				t:load "p.lua"
				t:wait "1m"
				t:server("192.168.0.3:80"):refuses()
				t:wait "1m"
				t:expect_error "deploy: exit code 255" t:expect_logged "Permission denied"`)
		})
	}
}
