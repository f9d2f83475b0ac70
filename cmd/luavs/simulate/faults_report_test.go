//go:build !race

package simulate

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// adviceFor returns the result and the advice of a search that must find no fault.
func adviceFor(t *testing.T, policy, tests string) (Result, Advice) {
	t.Helper()
	report := passingSearch(t, policyWithTests(t, "web", policy, tests))
	return report.Result, report.advice
}

func TestThePrintedMocksCompleteASearch(t *testing.T) {
	const job, service = `every("1m", function() print(%s) end)`, `virtual_server "10.0.0.1:80" { %s }`
	for name, policy := range map[string]string{
		"http":     fmt.Sprintf(job, `try(http.get "http://a.invalid/?q").body`),
		"exec":     fmt.Sprintf(job, `try(exec.run { "uptime" }).stdout`),
		"dns":      fmt.Sprintf(job, `dns.lookup "a.invalid"`),
		"tls":      fmt.Sprintf(job, `tls.inspect "192.0.2.1:443"`),
		"tcp":      fmt.Sprintf(job, `tcp.connect "192.0.2.1:80"`),
		"variable": fmt.Sprintf(job, `env.get("SITE"):upper()`),
		"source":   fmt.Sprintf(service, `servers_from = source.dns { name = "a.invalid" }`),
		"check":    fmt.Sprintf(service, `real_server "192.0.2.1:80", check = check.lua { function() return try(http.get "http://a.invalid").ok end }`),
		"follow":   `data.follow "sites" { url = "http://a.invalid", networks = { "10.0.0.0/24" }, each = function() end }`,
	} {
		t.Run(name, func(t *testing.T) {
			before, advice := adviceFor(t, policy, "")
			after, further := adviceFor(t, policy, advice.Mocks)

			if !before.IsIncomplete || after.IsIncomplete || further.Mocks != "" {
				t.Errorf("incomplete is %v at first, and %v with\n%s%q", before.IsIncomplete, after.IsIncomplete, advice.Mocks, after.Gaps)
			}
		})
	}
}

func TestThePrintedMocksLeaveNoNoteOnTheFunctionOfACheck(t *testing.T) {
	const (
		service = `virtual_server "10.0.0.1:80" { real_server "192.0.2.1:80", check = %s }`
		tracked = `vrrp "v" { interface = "eth0", id = 5, addresses = { "10.0.0.9" }, track = { { name = "app", %s } } }`
	)
	for _, owner := range []string{service, tracked} {
		for _, kind := range []string{`http {`, `tcp { expect = ".",`, `udp {`} {
			policy := fmt.Sprintf(owner, `check.`+kind+` port = 81, function() return true end }`)

			before, advice := adviceFor(t, policy, "")
			after, further := adviceFor(t, policy, advice.Mocks)

			if len(before.Gaps) == 0 || len(after.Gaps) > 0 || further.Mocks != "" {
				t.Errorf("%s: got the notes %q at first, and %q with\n%s", policy, before.Gaps, after.Gaps, advice.Mocks)
			}
		}
	}
}

// A response for any other tracked check usually describes a failure, which must not last through all scenarios.
func TestASearchIgnoresTheMockOfATrackWithoutAFunction(t *testing.T) {
	const policy = `vrrp "v" { interface = "eth0", id = 5, addresses = { "10.0.0.9" }, track = { { name = "link", check.interface "eth1" } } }`
	const tests = `test("down", function(t) t:track("link"):answers { text = "down" } t:load "web.lua" end)`
	search := FaultSearch{Policy: policyWithTests(t, "web", policy, tests), Limit: time.Minute}

	mocks, notes, err := search.collectMocks()

	if len(mocks) > 0 || len(notes) > 0 || err != nil {
		t.Errorf("got %v, %q and %v, want nothing", mocks, notes, err)
	}
}

func TestWhereASearchNamesReloadGrace(t *testing.T) {
	const (
		grace, nightly = `limits { reload_grace = "1m" } `, `cron("0 3 * * *", function() %s end)`
		add, raise     = "at web.lua:1; limits { reload_grace", `at web.lua:1 after reload_grace = "1m"`
	)
	for policy, want := range map[string]string{
		fmt.Sprintf(nightly, `sleep "5s"`):                                                      "",
		fmt.Sprintf(nightly, `exec.run { "backup" }`):                                           "",
		fmt.Sprintf(nightly, `after("5s", function() end)`):                                     add,
		`on("down", function() http.post "http://a.invalid" end) ` + faultySite:                 "",
		`on("down", function() spawn(function() sleep "5s" end) end) ` + faultySite:             add,
		grace + fmt.Sprintf(nightly, `sleep "2m"`):                                              raise,
		grace + fmt.Sprintf(nightly, `sleep "50s"`):                                             "",
		grace + fmt.Sprintf(nightly, `exec.run { "backup", timeout = "5m" }`):                   "",
		fmt.Sprintf(nightly, `log.info "no wait"`):                                              "",
		`on({ "start", "reload" }, function() spawn(function() sleep "5s" end) sleep "5s" end)`: "",
	} {
		result, advice := adviceFor(t, policy, "")

		isUnwanted := want == "" && advice.Hint != ""
		if isUnwanted || !strings.Contains(advice.Hint, want) || len(result.Gaps) > 0 {
			t.Errorf("%s: got the hint %q and the notes %q, want only %q", policy, advice.Hint, result.Gaps, want)
		}
	}
}

func TestWhereASearchAdvisesTheStore(t *testing.T) {
	const (
		site = `local ready
			local function fetch() ready = true store.set("ready", true) end
			local web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", %s } %s`
		byCheck    = `check = check.lua { every = "5s", function() return ready == true end }`
		bySlow     = `check = check.lua { every = "1m", function() return ready == true end }`
		byStore    = `check = check.lua { every = "5s", function() return store.get("ready", false) end }`
		byFunction = `policy = { every = "5s", decide = function(vs) return ready and vs.servers or {} end }`
		hint       = "a reload takes healthy servers out of rotation (192.168.0.1:80 in tcp 10.0.0.1:80)"
	)
	for name, c := range map[string]struct{ reader, writer, want string }{
		"a frequent job":    {byCheck, `every("20s", fetch)`, hint},
		"a nightly job":     {bySlow, `cron("0 3 * * *", fetch)`, hint},
		"a start handler":   {byCheck, `on("start", fetch)`, hint},
		"a policy function": {byFunction, `every("1m", fetch)`, hint},

		"the store":             {byStore, `every("1m", fetch)`, ""},
		"set-up code":           {byCheck, `every("1m", fetch) on({ "start", "reload" }, fetch)`, ""},
		"a job that is in time": {byCheck, `every("5s", fetch)`, ""},
		"a planned drain":       {byStore, `every("1m", function() fetch() web.servers[1]:drain { duration = "5s" } end)`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, advice := adviceFor(t, fmt.Sprintf(site, c.reader, c.writer), "")

			got, _, _ := strings.Cut(advice.ReloadHint, ";")
			if got != c.want {
				t.Errorf("got the hint %q, want %q", advice.ReloadHint, c.want)
			}
		})
	}
}

func TestReloadGraceSavesOnlyTheReactionsForWhichARestartWaits(t *testing.T) {
	const policy = faultySite + `limits { reload_grace = "10m" } on("down", function() sleep "%s" http.post "http://a.invalid" end)`
	wantNoFault(t, policyWithTests(t, "web", fmt.Sprintf(policy, "30s"), ""))

	got := searchFaults(t, policyWithTests(t, "web", fmt.Sprintf(policy, "2m"), ""))[0]
	if !strings.Contains(got.test, "t:restart()") {
		t.Errorf("got %v, want a reaction that a restart loses\n%s", got.Err, got.test)
	}
}

func TestAFaultIsReportedBeforeTheSearchEnds(t *testing.T) {
	scenarios, reportedAfter := 0, 0
	policy := policyWithTests(t, "web", faultySite+`every("1m", function() print(web.servers[3].name) end)`, "")
	search := FaultSearch{Policy: policy, Limit: 5 * time.Minute, Progress: func(n int) { scenarios = n }}

	search.Run(func(Result, string) { reportedAfter = scenarios })

	if reportedAfter == 0 || reportedAfter == scenarios {
		t.Errorf("the fault was reported after %d of %d scenarios", reportedAfter, scenarios)
	}
}

// threePools has enough virtual servers for the search to tell which of them a job touches.
const threePools = `local pools = {}
	for i = 1, 3 do
		pools[i] = virtual_server("10.0.0.1:" .. i) { check = check.tcp { every = "5s" }, real_server("192.168.0." .. i .. ":80") }
	end
`

func TestAJobIsCombinedOnlyWithWhatItTouches(t *testing.T) {
	scenariosWith := func(touched int) (count int) {
		job := fmt.Sprintf(`every("1m", function() for i = 1, %d do pools[i]:up() end end)`, touched)
		result, _ := adviceFor(t, threePools+job, "")
		fmt.Sscanf(result.Name, "no fault in %d", &count)
		return count
	}

	// The job runs with one server and with all servers down, and at the end of a drain and of a maintenance. It also
	// runs throughout a long failure.
	const perPool = 5
	if one, all := scenariosWith(1), scenariosWith(3); all-one != 2*perPool {
		t.Errorf("got %d scenarios for a job that reads one pool, and %d for one that reads three", one, all)
	}
}

func TestConnectionsLastLongOnlyForAJobThatWaitsForThem(t *testing.T) {
	playedWith := func(code string) time.Duration {
		result, _ := adviceFor(t, faultySite+`cron("0 3 * * *", function() `+code+` end)`, "")
		return result.Played
	}

	if extra := playedWith(`sleep "1s"`) - playedWith(""); extra >= 20*time.Minute {
		t.Errorf("a short sleep costs %v of simulated time", extra)
	}
}

func TestAJobMeetsTheFailuresThatReachIt(t *testing.T) {
	const notes = `on({ "down", "up" }, function(ev)
		if ev.service == pools[3] then store.set("broken", ev.kind == "down") end
	end)`
	for name, c := range map[string]struct{ logic, want string }{
		"directly":          {`cron("0 3 * * *", function() if #pools[1]:up() > 0 then print(pools[3]:up()[1].name) end end)`, "web.lua:5:"},
		"through a handler": {notes + `cron("0 3 * * *", function() if store.get "broken" then print(pools[4].name) end end)`, "web.lua:7:"},
	} {
		t.Run(name, func(t *testing.T) {
			test := wantFault(t, policyWithTests(t, "web", threePools+c.logic, ""), c.want)
			if !strings.Contains(test, "192.168.0.3:80") {
				t.Errorf("the third pool does not fail in\n%s", test)
			}
		})
	}
}
