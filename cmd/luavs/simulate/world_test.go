package simulate

import (
	"fmt"
	"testing"
)

func TestASimulatedFailureHitsOnlyItsServer(t *testing.T) {
	const onSameHost = `"refuses", "hangs", "fails"`
	for check, failures := range map[string]string{
		`check.http { port = 9000 + n }`: onSameHost,
		`check.lua { function() return http.get("http://192.168.0.1:900" .. n) ~= nil end }`: onSameHost,
		`check.http { addr = "192.168.9." .. n }`:                                            `"fails"`,
	} {
		runStory(t, `local function server(name, n) return real_server("192.168.0.1:800" .. n) { name = name, check = `+check+` } end
			virtual_server "10.0.0.1:80" { name = "web", server("a", 1), server("b", 2) }`,
			fmt.Sprintf(`t:load "p.lua"
			for _, failure in ipairs { %s } do
				local a = t:server "a"
				a:recovers()
				t:expect("web", { "a", "b" }, { within = "10m" })
				a[failure](a)
				t:wait "1m"
				t:expect("web", { "b" })
			end`, failures))
	}
}

func TestADeadHostFailsTheChecksAtItsOtherPorts(t *testing.T) {
	for _, check := range []string{
		`check.http { port = 9002 }`,
		`check.icmp {}`,
		`check.lua { function() return http.get("http://192.168.0.1:9002") ~= nil end }`,
	} {
		t.Run(check, func(t *testing.T) {
			runStory(t, `virtual_server "10.0.0.1:80" { name = "web", check = check.tcp {},
					real_server "192.168.0.1:8001" { name = "a" },
					real_server "192.168.0.1:8002" { name = "b", check = `+check+` },
					real_server "192.168.0.2:8001" { name = "c" } }`,
				`t:load "p.lua"
				t:expect("web", { "a", "b", "c" }, { within = "1m" })
				t:server("a"):dies()
				t:wait "1m"
				t:expect("web", { "c" })`)
		})
	}
}
