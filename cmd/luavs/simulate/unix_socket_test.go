package simulate

import "testing"

func TestMocksTellUnixSocketsApart(t *testing.T) {
	runStory(t, `virtual_server "10.0.0.1:80" { name = "web", check = check.tcp {}, real_server "192.168.0.2:80",
			real_server "192.168.0.1:80" { check = check.lua { function()
				return try(try(tcp.connect("/run/app.sock")):receive("line")) == "ready"
			end } } }
		cron("0 0 29 2 *", { name = "ask" }, function()
			for _, path in ipairs { "/run/a.sock", "/run/b.sock", "/run/b.sock" } do
				log.info(path .. " says " .. must(http.get("http://localhost/", { socket = path })).body)
			end
		end)`, `
		t:answer("tcp.connect", { addr = "/run/app.sock" }, { text = "ready\n" })
		t:answer("http.get", { socket = "a.sock" }, { body = "A" })
		t:answer("http.get", { socket = "b.sock" }, { body = "B" })
		t:load "p.lua"
		t:expect("web", { "192.168.0.1:80", "192.168.0.2:80" }, { within = "1m" })
		t:run "ask"
		t:expect_logged "/run/a.sock says A"
		t:expect_logged "/run/b.sock says B"
		t:expect_called("http.get", { socket = "b.sock" }, 2)
		t:answer("tcp.connect", { addr = "/run/app.sock" }, "refuses")
		t:expect("web", { "192.168.0.2:80" }, { within = "1m" })`)
}

func TestARequestForASocketDoesNotReachTheServerInItsURL(t *testing.T) {
	runStory(t, `virtual_server "10.0.0.1:80" { check = check.tcp {}, real_server "192.168.0.1:80" }
		cron("0 0 29 2 *", { name = "ask" }, function() must(http.get("http://192.168.0.1/", { socket = "/run/a.sock" })) end)`, `
		t:assume_success()
		t:load "p.lua"
		t:server("192.168.0.1:80"):refuses()
		t:run "ask"
		t:expect_called("http.get", { socket = "/run/a.sock" }, 1)`)
}

func TestTheFaultSearchTellsUnixSocketsApart(t *testing.T) {
	on := func(socket string) call {
		return call{name: "http.get", fields: map[string]string{"url": "http://localhost/", "socket": socket}}
	}
	a, b := on("/run/a.sock"), on("/run/b.sock")
	pattern := a.patternFor(a.stableDestination())
	if !a.matches(pattern) || b.matches(pattern) || a.target() == b.target() || a.peer() == b.peer() {
		t.Errorf("%v and %v are taken for the same call", a, b)
	}
}
