package simulate

import (
	"fmt"
	"testing"
)

// pairedDirectors makes a policy suit t:pair.
const pairedDirectors = `
vrrp "web" { interface = "eth0", id = 51, addresses = { "10.0.0.1" } }
share { peers = { "10.0.0.2", "10.0.0.3" }, secret_file = "/etc/luavs/pair.secret" }
`

// followingSite returns a virtual server with a policy function, each of whose calls runs the program "decided".
func followingSite(body string) string {
	return `web = virtual_server "10.0.0.1:80" {
		name = "web", check = check.tcp {},
		real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80" { name = "web2" },
		policy = function(vs) exec.run { "decided" } ` + body + ` end,
	}
	`
}

const countDecisions = `local calls = 0
	t:allow_raised_errors()
	t:answer("exec.run", { command = "decided" }, function() calls = calls + 1 return { code = 0 } end)
	`

const apiSite = `api = virtual_server "10.0.0.9:80" {
	name = "api", check = check.tcp {}, policy = policy.standard { quorum = 2 },
	real_server "192.168.1.1:80" { name = "api1" }, real_server "192.168.1.2:80" { name = "api2" },
}
db = monitor "db" { check = check.tcp {}, real_server "192.168.2.1:80" { name = "db1" } }
window { name = "w", cron = "10 0 * * *", duration = "1m", close = true, services = { "api" } }
`

func TestAPolicyFunctionFollowsWhatItHasRead(t *testing.T) {
	const fail, mend = `t:server(%q):refuses()`, `t:server(%q):recovers()`
	for condition, steps := range map[string][2]string{
		`db.servers[1].failed`:    {fmt.Sprintf(fail, "db1"), fmt.Sprintf(mend, "db1")},
		`api.has_quorum == false`: {fmt.Sprintf(fail, "api1"), fmt.Sprintf(mend, "api1")},
		`#api.members < 2`:        {fmt.Sprintf(fail, "api1"), fmt.Sprintf(mend, "api1")},
		`api.closed`:              {`t:wait "9m"`, `t:wait "1m"`},
	} {
		runStory(t, apiSite+followingSite(`return `+condition+` and { vs.servers[2] } or vs:up()`), countDecisions+`
			t:load "p.lua" t:wait "1m"
			t:expect("web", { "web1", "web2" }) `+steps[0]+`
			t:expect("web", { "web2" }, { within = "15s" }) `+steps[1]+`
			t:expect("web", { "web1", "web2" }, { within = "15s" })`)
	}
}

func TestAPolicyFunctionIgnoresCountersAndWhatItHasNotRead(t *testing.T) {
	runStory(t, apiSite+followingSite(`local _ = api.servers[1].active_connections return vs:up()`), countDecisions+`
		t:load "p.lua" t:wait "1m"
		calls = 0
		t:server("api1"):connections(7)
		t:server("db1"):refuses()
		t:wait "2m"
		assert(calls == 0, calls)`)
}

func TestFunctionsThatContradictEachOtherPause(t *testing.T) {
	const other = `other = virtual_server "10.0.0.9:80" {
		real_server "192.168.1.1:80", policy = function(vs) return #web.members > 0 and vs.servers or {} end,
	}`
	runStory(t, followingSite(`return #other.members == 0 and vs:up() or {}`)+other+pairedDirectors, countDecisions+`
		t:pair() t:load "p.lua"
		calls = 0
		t:wait "30s"
		assert(calls > 10 and calls <= 2 * 31, calls)`)
}

func TestFunctionsThatAgreeComeToRest(t *testing.T) {
	const other = `other = virtual_server "10.0.0.9:80" {
		name = "other", real_server "192.168.1.1:80", policy = function(vs) return #web.members == 2 and vs.servers or {} end,
	}`
	runStory(t, followingSite(`local _ = other.members return vs:up()`)+other+pairedDirectors, countDecisions+`
		local _, lb2 = t:pair()
		t:load "p.lua"
		t:server("web1"):refuses()
		t:wait "15s"
		t:expect("other", {}) lb2:expect("other", {})
		calls = 0
		t:wait "1m"
		assert(calls == 0, calls)`)
}

var storedChoice = followingSite(`return { vs:find(store.get("active", "web1")) }`) +
	`local function choose() store.set("active", "web2") end
	`

func TestWhichWritesEndWithADecision(t *testing.T) {
	const job = `cron("1 0 * * *", function() %s end)`
	for code, want := range map[string]string{
		fmt.Sprintf(job, `choose()`):                                        "web2",
		fmt.Sprintf(job, `after(1, choose)`):                                "web2",
		`after("20s", choose)`:                                              "web2",
		`on("start", function() sleep "20s" choose() end)`:                  "web2",
		`on("down", choose)`:                                                "web2",
		`on("down", function() choose() exec.run { "slow" } end)`:           "web2",
		fmt.Sprintf(job, `choose() sleep "1h"`):                             "web1",
		fmt.Sprintf(job, `choose() error "no"`):                             "web1",
		fmt.Sprintf(job, `choose() spawn(error, "no")`):                     "web1",
		`on("start", function() sleep "20s" choose() error "no" end)`:       "web1",
		`on("down", function() choose() exec.run { "fail" } end)`:           "web1",
		`on("down", function() choose() exec.run { "slow", "to end" } end)`: "web1",
	} {
		t.Run(code, func(t *testing.T) {
			runStory(t, storedChoice+`monitor "db" { check = check.tcp {}, real_server "192.168.2.1:80" } `+code, countDecisions+`
				t:answer("exec.run", { command = "fail" }, { code = 1 })
				t:answer("exec.run", { command = "slow" }, { after = "8s" })
				t:answer("exec.run", { command = "to end" }, { after = "8s", code = 1 })
				t:load "p.lua" t:wait "10s"
				t:server("192.168.2.1:80"):refuses()
				t:wait "2m"
				t:expect("web", { "`+want+`" })`)
		})
	}
}

func TestARewrittenValueDoesNotServeTheChoiceOfAnotherJob(t *testing.T) {
	runStory(t, followingSite(`store.get "mode" return { vs:find(store.get("active", "web1")) }`)+`
		every("5s", function() store.set("mode", "normal") end)
		cron("1 0 * * *", function() store.set("active", "web2") sleep "1m" end)`, countDecisions+`
		t:load "p.lua" t:wait "115s"
		assert(not t:has_served("web", "web2"))
		t:expect("web", { "web2" }, { within = "10s" })`)
}

func TestWritesCauseOneDecisionASecond(t *testing.T) {
	runStory(t, followingSite(`store.get "now" return vs:up()`)+`every("100ms", function() store.set("now", time.now()) end)`,
		countDecisions+`t:load "p.lua" t:wait "5s"
		calls = 0
		t:wait "10s"
		assert(calls >= 9 and calls <= 11, calls)`)
}

func TestAStoredChoiceReachesBothDirectors(t *testing.T) {
	runStory(t, storedChoice+pairedDirectors+`cron("0 3 * * *", { name = "switch", once = true }, choose)`, countDecisions+`
		local lb1, lb2 = t:pair()
		t:load "p.lua" t:run "switch" t:wait "2s"
		lb1:expect("web", { "web2" }) lb2:expect("web", { "web2" })`)
}

func TestOnlyAHandlerOfTheMasterMovesBothDirectors(t *testing.T) {
	for condition, onMaster := range map[string]string{`web.in_charge`: "web2", `not web.in_charge`: "web1"} {
		runStory(t, storedChoice+pairedDirectors+apiSite+`on("down", function() if `+condition+` then choose() end end)`, countDecisions+`
			local lb1, lb2 = t:pair()
			t:load "p.lua"
			t:server("api1"):refuses() t:wait "20s"
			lb1:expect("web", { "`+onMaster+`" }) lb2:expect("web", { "web2" })`)
	}
}

func TestOnlyTheMasterMovesBothDirectorsByAJobWithoutOnce(t *testing.T) {
	for condition, onMaster := range map[string]string{`web.in_charge`: "web2", `not web.in_charge`: "web1"} {
		runStory(t, storedChoice+pairedDirectors+`every("30s", function() if `+condition+` then choose() end end)`, countDecisions+`
			local lb1, lb2 = t:pair()
			t:load "p.lua" t:wait "1m"
			lb1:expect("web", { "`+onMaster+`" }) lb2:expect("web", { "web2" })`)
	}
}
