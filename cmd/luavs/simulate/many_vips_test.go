//go:build !race

package simulate

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// On a hosting site, each machine is behind dozens of VIPs. The cost must grow with the site, and no faster.

// hostingSite returns a policy with so many VIPs on the same machines. The code that follows finds them in sites.
func hostingSite(vips, machines int, code string) string {
	return fmt.Sprintf(`
local sites = {}
for j = 1, %d do
  local site = { name = "site" .. j, fail_open = true, check = check.http { host = "site" .. j, every = "5s", fall = 1 } }
  for i = 1, %d do site[i] = real_server("192.168.0." .. i .. ":80") end
  sites[j] = virtual_server(("10.0.%%d.%%d:80"):format(math.floor(j / 200), j %% 200 + 1))(site)
end
local function restart(ev) exec.run { "restart", tostring(ev.attempt) } end
%s`, vips, machines, code)
}

const startHosting = `t:answer("exec.run", {}, {}) t:load "p.lua" t:wait "6s" `

func TestAttemptsAreSavedForAMachineBehindHundredsOfVIPs(t *testing.T) {
	servertest.Slow(t)
	for _, handler := range []string{`repair`, `function(ev) repair(ev) end`} {
		code := `limits { budget = "1s" } local repair = remedy { backoff = "10s", restart } on("down", ` + handler + `)`
		runStory(t, hostingSite(350, 2, code), startHosting+`
			t:server("192.168.0.1"):refuses() t:wait "18s"
			t:reload() t:wait "8s"
			t:expect_called("exec.run", {}, 2)
			t:wait "14s"
			t:expect_called("exec.run", { command = "restart 3" }, 1)`)
	}
}

func TestMaintenanceBehindAnotherVIPDuringOnlyIfPostponesTheRepair(t *testing.T) {
	const code = `on("down", remedy { restart, only_if = function(ev)
	  return ev.service == sites[2] and try(sites[3].servers[1]:maintenance "work")
	end })`
	runStory(t, hostingSite(3, 2, code), startHosting+`
		t:server("192.168.0.1"):refuses() t:wait "30s"
		t:expect_logged "where it is kept out"
		t:expect_called("exec.run", {}, 0)`)
}

func TestOnlyIfCanChooseTheLastOfManyVIPsToFail(t *testing.T) {
	const code = `local failed = {}
	on("down", function(ev) table.insert(failed, ev.service) end)
	on("down", remedy { restart, only_if = function(ev) return ev.service == failed[#sites] end })`
	runStory(t, hostingSite(15, 2, code), startHosting+`
		t:server("192.168.0.1"):refuses() t:wait "8s"
		t:expect_called("exec.run", {}, 1)`)
}

func TestARemedySparesTheOnlyServerWhileFailOpenKeepsIt(t *testing.T) {
	runStory(t, hostingSite(1, 1, `on("down", remedy { restart })`), startHosting+`
		t:server("192.168.0.1"):answers { status = 503 } t:wait "5m"
		t:expect("site1", { "192.168.0.1:80" })
		t:expect_called("exec.run", {}, 0)
		t:server("192.168.0.1"):refuses() t:wait "30s"
		t:expect_called("exec.run", {}, 1)`)
}

// productionWith50VIPs returns the production example with 50 VIPs, two ports and ten machines.
func productionWith50VIPs(t *testing.T) string {
	policy := read(t, "../../../examples/production/policy.lua")
	for before, addition := range map[string]string{
		"local secrets =": `for i = 5, 10 do servers[i] = { name = "web" .. i, ip = "192.168.0." .. i } end`,
		`alert "farm"`: `
			local vips = {}
			for j = 2, 50 do
			  vip = "10.0.0." .. 100 + j
			  table.insert(vips, vip)
			  table.insert(ports, serve("http" .. j, 80, check.http, "sorry.html"))
			  table.insert(ports, serve("https" .. j, 443, check.https))
			end
			vip = "10.0.0.1"`,
		"  },\n  sync =": `unpack(vips)`,
	} {
		if !strings.Contains(policy, before) {
			t.Fatalf("the example no longer has %q", before)
		}
		policy = strings.Replace(policy, before, addition+"\n"+before, 1)
	}
	return policy
}

func TestExtendedTheProductionExampleWorksWith50VIPs(t *testing.T) {
	servertest.Extended(t)
	for name, story := range map[string]string{
		"one machine hangs": `
			t:server("web1"):hangs() t:wait "100s"
			t:expect_called("exec.run", {}, 1)
			t:expect_called("http.post", { url = "chat", body = "web1 down" }, 1)
			t:expect_called("http.post", { url = "pagerduty" }, 0)`,
		"a reload while four machines hang": `
			for i = 1, 4 do t:server("web" .. i):hangs() end
			t:wait "90s" t:reload() t:wait "2m"
			t:expect_called("exec.run", {}, 4)
			t:wait "1m"
			t:expect_called("exec.run", {}, 8)`,
		"a reload while all fail, and one does not recover": `
			for i = 1, 10 do t:server("web" .. i):answers { status = 503 } end
			t:wait "40s" t:reload() t:wait "20s"
			t:expect_called("exec.run", {}, 0)
			for i = 2, 10 do t:server("web" .. i):recovers() end
			t:wait "150s"
			t:expect_called("exec.run", {}, 1)`,
	} {
		t.Run(name, func(t *testing.T) {
			runStory(t, productionWith50VIPs(t), startProduction+story+` t:expect_no_problem "function-failed"`)
		})
	}
}

// BenchmarkFiveTimesTheVIPs reports the CPU time with 100 VIPs as a multiple of that with 20. It should be at most 7.
func BenchmarkFiveTimesTheVIPs(b *testing.B) {
	const outage = `for i = 1, 3 do t:server("192.168.0." .. i):answers { status = 503 } end
		t:wait "35s" t:reload() t:wait "15s" t:expect_called("exec.run", {}, 1)`

	// After this delay, fail_open has put all machines back, so two of them must wait for the first to recover.
	const patient = `only_if = function(ev) return ev.server.since > 8 end`
	for _, bb := range []struct{ name, code, story string }{
		{"remedy per server", `on("down", remedy { restart, ` + patient + ` })`, outage},
		{"remedy per machine", `on("down", remedy { per = "machine", restart, ` + patient + ` })`, outage},
		{"roll", `cron("0 3 1 1 *", { name = "roll" }, roll { service = sites[1], also = { unpack(sites, 2) },
		  function() exec.run { "update" } end })`, `t:run "roll" t:expect_called("exec.run", {}, 3)`},
	} {
		b.Run(bb.name, func(b *testing.B) {
			code, story := `limits { budget = "1s" } `+bb.code, startHosting+bb.story
			var few, many time.Duration
			for b.Loop() {
				few += costOfStory(b, hostingSite(20, 3, code), story)
				many += costOfStory(b, hostingSite(100, 3, code), story)
			}
			b.ReportMetric(many.Seconds()/few.Seconds(), "times")
			b.ReportMetric(many.Seconds()/float64(b.N), "cpu-s/100vips")
		})
	}
}

func costOfStory(b *testing.B, policy, story string) time.Duration {
	before := cpuTime(b)
	runStory(b, policy, story)
	return cpuTime(b) - before
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	if err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
