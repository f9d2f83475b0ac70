package simulate

import (
	"path/filepath"
	"regexp"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

// recipeSite is for the recipes that declare no servers.
const recipeSite = `
web = virtual_server "10.0.0.1:80" {
  name = "web", check = check.http {}, drain = "10s",
  policy = policy.standard { backups = { "192.168.0.2:80" }, sorry_server = "192.168.0.9:80" },
  real_server "192.168.0.1:80", real_server "192.168.0.2:80",
}
cron("0 0 1 1 *", { name = "own" }, function() web.servers[1]:drain "own" end)`

// recipePrelude begins each story on a Sunday at 01:50 in Berlin.
const recipePrelude = `t:clock("2026-06-07 01:50", "Europe/Berlin")
t:answer("exec.run", {}, {})
t:load "p.lua" t:wait "1m"
local A, B, C = "192.168.0.1:80", "192.168.0.2:80", "192.168.0.3:80"
local a, b = t:server "192.168.0.1", t:server "192.168.0.2"
local function restarts(n, ip) t:expect_called("exec.run", { command = ip }, n) end
`

func TestRecipesActOnTheRightServers(t *testing.T) {
	servertest.Slow(t)
	for _, c := range []struct{ name, page, marker, site, story string }{
		{"a remedy repairs the last server", "reference/remedy.md", "restart", recipeSite, `
			b:drain() a:refuses() t:wait "30s" restarts(1) restarts(1, "192.168.0.1")`},
		{"an operator's drain ends in a restart", "how-to/servers.md", "restart-drained", recipeSite, `
			a:connections(3, 0) t:wait "6s" a:drain() t:wait "3s" restarts(0)
			a:connections(0, 0) t:wait "1m" restarts(1) restarts(1, "192.168.0.1") t:expect("web", { A })`},
		{"other drains end in no restart", "how-to/servers.md", "restart-drained", recipeSite, `
			a:refuses() b:refuses() t:wait "1m" b:recovers() t:wait "1m" a:recovers() t:wait "1m" restarts(0)
			t:add("web", C) t:wait "1m" t:server(C):remove() t:wait "1m" restarts(0)
			a:maintenance() t:wait "1m" a:resume() t:wait "1m" restarts(0)
			a:drain { owner = "disk", duration = "1m" } t:wait "2m" restarts(0)
			t:run "own" t:wait "1m" restarts(0)
			t:edit("10.0.0.1:80", "10.0.0.1:81") t:wait "1m" restarts(0)`},
		{"Redis is restarted only after a promotion", "how-to/databases.md", "redis-remedy", "", `
			local replica = "role:slave\r\nmaster_link_status:up"
			b:answers { text = "+PONG\r\n$" .. #replica .. "\r\n" .. replica .. "\r\n-ERR\r\n" }
			t:wait "1m" a:refuses() t:wait "5m" restarts(0)
			b:recovers() t:wait "30s" restarts(1) restarts(1, "192.168.0.1")`},
		{"a lagging replica finishes its queries", "how-to/databases.md", "lag-drain", "", `
			local vip, primary, replica = "10.0.0.2:5432", "192.168.0.1:5432", "192.168.0.2:5432"
			b:connections(3, 0) t:wait "6s" t:expect(vip, { primary, replica })
			b:answers { text = "31s" } t:wait "4m" t:expect(vip, { primary, [replica] = 0 })
			t:wait "2m" t:expect(vip, { primary })
			a:refuses() b:answers { text = "disconnected" } t:expect(vip, { replica }, { within = "20s" })`},
		{"a roll restarts one server at a time", "how-to/rolling-deploys.md", "nightly-roll", "", `
			t:answer("exec.run", {}, { after = "50s" })
			t:run("restart", { wait = false }) t:wait "30s" t:expect("www", { B, C }) restarts(1)
			t:wait "10m" t:expect("www", { A, B, C })
			for i = 1, 3 do restarts(1, "192.168.0." .. i) end`},
		{"a window keeps its server out", "how-to/schedules.md", "backup-window", "", `
			t:expect("10.0.0.1:80", { A, B }) t:wait "20m" t:restart() t:expect("10.0.0.1:80", { A })
			t:wait "111m" t:expect("10.0.0.1:80", { A, B })`},
		{"a surge raises and resolves an alert", "how-to/monitor.md", "own-alert", "", `
			t:expect_no_problem()
			a:stats { connection_rate = 1500 } t:wait "1m" t:expect_no_problem()
			t:wait "20s" t:expect_problem("alert-firing", "surge is firing: 1500 new connections a second")
			t:expect("10.0.0.1:80", { A, B })
			a:stats { connection_rate = 10 } t:wait "1m" t:expect_no_problem()`},
		{"a farm that stays down fires", "reference/problems.md", "alert", "", `
			a:refuses() t:server("192.168.0.2:80"):refuses() t:wait "5m" t:expect_no_problem("alert-firing")
			t:wait "30s" t:expect_problem("alert-firing", "most of the farm is down")`},
		{"a backup outlasts a reload", "reference/reload.md", "grace", "", `
			t:wait "10m" t:reload() t:expect("10.0.0.1:80", { B })
			t:wait "5m" t:expect("10.0.0.1:80", { A, B })`},
		{"a full server overflows", "reference/policy-functions.md", "overflow", "", `
			t:expect("web", { A })
			a:connections(100, 0) t:expect("web", { B }, { within = "15s" })
			a:connections(99, 0) t:expect("web", { A }, { within = "15s" })`},
	} {
		t.Run(c.name, func(t *testing.T) { runStory(t, doctest.Snippet(t, c.page, c.marker)+c.site, recipePrelude+c.story) })
	}
}

func TestAGaleraDonorGetsClientsOnlyWhileNoNodeIsSynced(t *testing.T) {
	// A simulated server has one result for all queries, so only the checks of its state stay.
	otherChecks := regexp.MustCompile(`(?m)^.*'wsrep_(ready|reject_queries)'.*$`)
	recipe := otherChecks.ReplaceAllString(doctest.Snippet(t, "how-to/databases.md", "galera"), "")
	runStory(t, recipe, recipePrelude+`
		local vip, first, second = "10.0.0.1:3306", "192.168.0.1:3306", "192.168.0.2:3306"
		a:answers { text = "Synced" } b:answers { text = "Synced" } t:wait "1m" t:expect(vip, { first, second })
		b:answers { text = "Donor/Desynced" } t:expect(vip, { first }, { within = "10s" })
		a:answers { text = "Joiner" } t:expect(vip, { second }, { within = "10s" })
		a:answers { text = "Synced" } t:expect(vip, { first }, { within = "10s" })`)
}

func TestANotifierCanReportOnlyThePolicysOwnAlerts(t *testing.T) {
	const page = "how-to/monitor.md"
	runStory(t, doctest.Snippet(t, page, "own-alert")+doctest.Snippet(t, page, "only-own-alerts"), recipePrelude+`
		t:answer("http.post", {}, { status = 200 })
		b:refuses() t:wait "5m" t:expect_called("http.post", {}, 0)
		a:stats { connection_rate = 1500 } t:wait "5m" t:expect_called("http.post", { body = "surge is firing" }, 1)
		a:stats { connection_rate = 10 } b:recovers() t:wait "5m" t:expect_called("http.post", {}, 2)`)
}

func TestAChangeHandlerSeesTheNewRotation(t *testing.T) {
	const handler = `on("change", function(ev)
		store.set("seen", ("%s %s %s"):format(web.servers[1].serving, web.members[1].ip, web.quorum))
	end)`
	runStory(t, recipeSite+handler, recipePrelude+`
		a:refuses() b:refuses() t:wait "1m" assert(t:stored "seen" == "false 192.168.0.9 lost")
		a:recovers() t:wait "8s" assert(t:stored "seen" == "true 192.168.0.1 gained")`)
}

func TestAServiceOfTheMasterMakesItIneligibleOnlyWhenItDies(t *testing.T) {
	const probe = `every("1s", function() store.set("vip", vip.state .. (vip.unfit and " ineligible" or "")) end)`
	runStory(t, doctest.Snippet(t, "how-to/failover.md", "master-service")+probe, `
		local function set_exit_code(code) t:answer("exec.run", { command = "is-active" }, { code = code }) end
		local function expect(state) assert(t:stored "vip" == state, t:stored "vip") end
		t:answer("exec.run", {}, {})
		t:answer("exec.run", { command = "start" }, { after = "40s" })
		set_exit_code(3)
		t:load "p.lua" t:wait "30s" expect "master"
		set_exit_code(0) t:wait "1m" expect "master"
		set_exit_code(3) t:wait "15s" expect "master ineligible"
		t:expect_called("exec.run", { command = "start" }, 1)`)
}

// A pool of nodes that scales to zero is what allow_empty is for.
func TestNoKubernetesNodesAreNoWarningWithAllowEmpty(t *testing.T) {
	const policy = `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80",
		servers_from = source.kubernetes { node_port = 30080, allow_empty = true, server = "http://192.168.0.11" } }`
	runStory(t, policy, `
		t:answer("http.get", {}, { body = '{ "metadata": { "resourceVersion": "7" }, "items": [] }' })
		t:answer("http.get", { url = "watch=true" }, { body = "" })
		t:load "p.lua" t:wait "5m"
		t:expect_called("http.get", { url = "/nodes" })
		t:expect_no_problem()`)
}

func TestThePageIsShownWhileTheDatabaseIsDown(t *testing.T) {
	policy := policyWithTests(t, "web", doctest.Snippet(t, "how-to/common-setups.md", "database-down"), `test("it", function(t)
		t:load "web.lua" t:wait "1m"
		local A, B, db = "192.168.0.1:80", "192.168.0.2:80", t:server "192.168.0.5"
		t:expect("web", { A, B })
		db:refuses() t:expect("web", { "sorry page" }, { within = "15s" })
		t:restart() t:wait "1m" t:expect("web", { "sorry page" })
		db:recovers() t:expect("web", { A, B }, { within = "15s" })
		t:server(A):refuses() t:expect("web", { B }, { within = "15s" })
	end)`)
	checktest.Write(t, filepath.Join(filepath.Dir(policy), "sorry.html"), []byte("Sorry."))

	result := runFile(t, FaultSearch{Policy: policy}.testPath())[0]

	if result.Err != nil {
		t.Error(result.Report(false))
	}
}
