package simulate

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
)

// runStory runs one test against a policy.
func runStory(t testing.TB, policy, story string) Result {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{"/p.lua": policy, "/p_test.lua": "test('it', function(t)\n" + story + "\nend)"} {
		if err := os.WriteFile(dir+name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	r := runFile(t, dir+"/p_test.lua")[0]
	if r.Err != nil {
		t.Errorf("%s\n%s", story, r.Report(false))
	}
	return r
}

func TestAResultSaysWhatWasNotTested(t *testing.T) {
	const (
		web      = `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", `
		luaCheck = web + `check = check.lua { function(rs) return try(http.get("http://" .. rs.addr)).status == 200 end } }`
		function = web + `check = check.http { function(res) return res.body ~= "more" or try(http.get "http://a/").ok end } }`
		udpCheck = web + `protocol = "udp", check = check.udp { function(text) return text == "ok" end } }`
		fromDNS  = web + `servers_from = source.dns { name = "web.example.org", port = 80 } }`
	)
	for _, c := range []struct{ policy, mocks, want string }{
		{luaCheck, ``, `^check.lua at \S+p.lua:1 was not evaluated, and counted as passed: nothing answers its http.get;[^\n]*$`},
		{luaCheck, `t:answer("http.get", {}, {})`, `^$`},
		{function, ``, `^the function of check.http at \S+p.lua:1 was not evaluated, and counted as passed: it has no response;[^\n]*$`},
		{function, `t:server("192.168.0.1:80"):answers { status = 200 }`, `^$`},
		{function, `t:server("192.168.0.1:80"):answers { status = 503 }`, `^$`},
		{function, `t:server("192.168.0.1:80"):answers { body = "more" }`, `^the function of check.http .* nothing answers its http.get;`},
		{udpCheck, ``, `^the function of check.udp .*:answers \{ text = `},
		{udpCheck, `t:server("192.168.0.1:80"):answers { text = "ok" }`, `^$`},
		{web + `check = check.smtp {} }`, ``, `^$`},
		{fromDNS, ``, `^source dns .* was not queried`},
		{fromDNS, `t:source("dns", { "192.168.0.2:80" })`, `^$`},
		{`every("1s", function() http.get "http://a/" end)`, ``, `^http.get http://a/ failed only because`},
		{`data.follow "sites" { url = "http://a/", networks = "10.0.0.0/8", each = print }`, ``, `data.follow .* got no value`},
		{
			`local c every("1s", function() if c then assert(not c:send "x") else c = tcp.connect "10.9.9.9:1" end end)`,
			`t:answer("tcp.connect", {}, {})`, `^the connection to 10.9.9.9:1 was used after it was closed`,
		},
	} {
		got := strings.Join(runStory(t, c.policy, c.mocks+` t:load "p.lua" t:wait "5s"`).Gaps, "\n")
		if !regexp.MustCompile(c.want).MatchString(got) {
			t.Errorf("%s\ngot %q, want %s", c.policy, got, c.want)
		}
	}
}

func TestAResultSaysWhenATestProvesNothing(t *testing.T) {
	const policy = `local runs = metrics.counter "runs_total"
every("1m", function() runs:add(1, { job = "a" }) end)`
	for story, want := range map[string]string{
		``:                   `^the test is empty`,
		`t:wait "1m"`:        `^the test is empty`,
		`assert(1 + 1 == 2)`: `^$`,
		`t:load "p.lua"`:     `^$`,
		`t:load "p.lua" t:wait "90s" t:expect_metric("runs_total", 0, { jbo = "a" })`: `^t:expect_metric: no series of runs_total has had the label "jbo"`,
		`t:load "p.lua" t:wait "90s" t:expect_metric("runs_total", 0, { job = "b" })`: `^$`,
		`t:load "p.lua" t:expect_metric("runs_total", 0, { job = "a" }) t:wait "90s"`: `^$`,
	} {
		if got := strings.Join(runStory(t, policy, story).Gaps, "\n"); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%s\ngot %q, want %s", story, got, want)
		}
	}
}

func TestATestAddsAndRemovesAServer(t *testing.T) {
	runStory(t, `virtual_server "10.0.0.1:80" { name = "web", check = check.tcp {}, real_server "192.168.0.1:80" { name = "a" } }`, `
t:load "p.lua"
t:add("web", "192.168.0.2:80", { name = "b", weight = 3 })
t:expect("web", { "a", b = 3 }, { within = "30s" })
t:restart()
t:server("b"):refuses()
t:expect("web", { "a" }, { within = "30s" })
t:server("b"):remove()
assert(t:server("b").state == nil)
assert(not pcall(function() t:add("web", "web3.example.org:80") end))`)
}

func TestATestRunsJobsReadsTheStoreAndActsAsAnOwner(t *testing.T) {
	runStory(t, `virtual_server "10.0.0.1:80" { name = "web", real_server "192.168.0.1:80" { name = "a" }, real_server "192.168.0.2:80" { name = "b" } }
cron("0 0 29 2 *", { name = "count" }, function()
  sleep "1m"
  store.set("runs", { n = store.get("runs", { n = 0 }).n + 1 })
end)
cron("0 0 29 2 *", { name = "bad" }, function() error "oops" end)
limits { reload_grace = 0 }`, `
t:load "p.lua"
assert(t:stored "runs" == nil)
t:run "count"
assert(t:stored("runs").n == 1)
t:run("count", { wait = false })
t:reload()
t:wait "2m"
assert(t:stored("runs").n == 1)
t:expect_logged "waiting at p.lua:3"

t:run "bad"
t:expect_error "oops"
t:expect_problem("job-failed", "oops")
t:expect_no_problem("job-failed", "something else")

t:server("a"):drain { owner = "deploy" }
t:server("a"):maintenance { owner = "disk", duration = "1m" }
t:server("a"):resume { owner = "deploy" }
t:expect("web", { "b" })
t:expect("web", { "a", "b" }, { within = "61s" })`)
}

func TestTheManualWarmsAServerUpDuringItsDrain(t *testing.T) {
	runStory(t, doctest.Snippet(t, "reference/events.md", "warm-up"), `t:load "p.lua" t:wait "10s"
t:answer("exec.run", {}, function() t:server("web1"):refuses() return {} end)
t:run("restart", { wait = false })
t:wait "2m"
t:expect("web", { "web2" })
t:expect_called("http.get", { url = "/search" }, 0)
t:server("web1"):recovers()
t:expect("web", { "web1", "web2" }, { within = "1m" })
t:expect_called("http.get", { url = "/search" }, 1)`)
}

func TestTheGuideRestartsAFullServer(t *testing.T) {
	runStory(t, doctest.Snippet(t, "how-to/databases.md", "full-remedy"), `t:load "p.lua" t:wait "1m"
t:answer("exec.run", {}, {})
t:expect_called("exec.run", {}, 0)
t:server("192.168.0.1:5432"):answers { text = "busy" }
t:wait "30s"
t:expect_called("exec.run", {}, 1)`)
}

func TestTheFailureOfAFileHandlerOutlastsAReload(t *testing.T) {
	runStory(t, `file.watch("/etc/routes", function(path) assert(file.read(path) == "good", "undone") end)`, `
t:load "p.lua" t:wait "2s"
t:file("/etc/routes", "bad") t:wait "2s"
t:expect_error "undone"
t:reload() t:wait "2s"
t:expect_problem("function-failed", "undone")
t:file("/etc/routes", "bad again") t:wait "2s"
t:expect_error "undone"
t:file("/etc/routes", "good") t:wait "2s"
t:expect_no_problem()`)
}

func TestAMockedSOARecordHasItsFields(t *testing.T) {
	runStory(t, `on("start", function() store.set("soa", try(dns.lookup("example", { type = "SOA" }))[1]) end)`, `
t:answer("dns.lookup", {}, { records = { "ns.example. admin.example. 4000000000 2 3 4 5" } })
t:load "p.lua" t:wait "1s"
local soa = t:stored "soa"
assert(soa.host == "ns.example" and soa.serial == 4000000000 and soa.minimum == 5)`)
}

func TestIsdstSelectsOneOfTwoEqualHours(t *testing.T) {
	runStory(t, `on("start", function()
  for at = os.time(), os.time() + 5 * 3600, 900 do assert(os.time(os.date("*t", at)) == at, os.date("%c %Z", at)) end
  print("until " .. os.date("%Z", os.time() + 5 * 3600))
end)`, `t:clock("2026-10-25 00:00", "Europe/Berlin") t:load "p.lua" t:wait "1s" t:expect_logged "until CET"`)
}
