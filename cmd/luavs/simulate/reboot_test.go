package simulate

import (
	"fmt"
	"testing"
)

// rebootSite takes a check and a policy. The server d is listed last, so that a story can make it a backup.
const rebootSite = `
	local web = virtual_server "10.0.0.1:80" { name = "web", check = %s, policy = %s,
	  real_server "192.168.0.1:80" { name = "a" }, real_server "192.168.0.2:80" { name = "b" },
	  real_server "192.168.0.3:80" { name = "c" }, real_server "192.168.0.4:80" { name = "d" },
	}
	notify.webhook { url = "https://pager.test/", min_severity = "critical", batch = 1 }
	on({ "up", "down" }, function(ev) store.set(ev.kind, store.get(ev.kind, 0) + 1) end)`

const startRebootSite = `
	t:load "p.lua" t:wait "1m"
	local a, b, c, d = t:server "a", t:server "b", t:server "c", t:server "d"
	local sorry = { "192.168.0.9:80" }
	local function pages(count) t:expect_called("http.post", { url = "pager" }, count) end
	local function report(...) for _, s in ipairs { ... } do s:reports "pass" t:wait "20s" end end
`

const (
	activeCheck   = `check.tcp {}`
	reportedCheck = `check.ttl { ttl = "1h" }`
)

func TestARebootLeavesTheDecisionToTheFirstResults(t *testing.T) {
	site := fmt.Sprintf(rebootSite, `check.tcp { fall = 20, rise = 20 }`, "nil")
	runStory(t, site, startRebootSite+`
		a:refuses() c:refuses() t:wait "5m" t:never_empty "web"
		t:restart() t:wait "5s" assert(t:stored "up" == 4 and t:stored "down" == 2)
		a:recovers() b:refuses()
		local before = os.time()
		t:reboot "1h" assert(os.time() - before >= 3600)
		t:wait "3s" t:expect("web", { "a", "d" }) assert(t:stored "up" == 6 and t:stored "down" == 4)`)
}

func TestAQuorumAfterAReboot(t *testing.T) {
	const (
		standard = `policy.standard { quorum = 3, hysteresis = 1, sorry_server = "192.168.0.9:80" }`
		startsAs = `check.tcp { initial = "down", rise = 5 }`
		oneDown  = `d:refuses() t:wait "1m" t:expect("web", { "a", "b", "c" }) `
		reported = `report(a, b, c, d) d:reports "fail" t:wait "5s" `
		serves   = ` t:expect("web", { "a", "b", "c" })`
		isLost   = ` t:expect("web", sorry)`
	)
	for name, tt := range map[string]struct{ check, policy, story string }{
		"continues with its servers": {activeCheck, standard,
			oneDown + `t:reboot "72h" t:wait "5s"` + serves + ` pages(0)`},
		"continues under the rules of keepalived": {activeCheck, `policy.keepalived { quorum = 3, hysteresis = 1, sorry_server = "192.168.0.9:80" }`,
			oneDown + `t:reboot() t:wait "5s"` + serves},
		"continues after a second reboot before any result": {activeCheck, standard,
			oneDown + `t:reboot() t:reboot() t:wait "5s"` + serves},
		"continues although an idle backup has died": {activeCheck, `policy.standard { quorum = 2, hysteresis = 1, backups = { "192.168.0.4:80" }, sorry_server = "192.168.0.9:80" }`,
			`c:refuses() t:wait "1m" d:refuses() t:reboot() t:wait "5s" t:expect("web", { "a", "b" })`},
		"continues when checks that start as down have risen": {startsAs, standard,
			oneDown + `t:reboot() t:wait "1m"` + serves},
		"continues when the last of its servers has reported": {reportedCheck, standard,
			reported + `t:reboot() report(a, b)` + isLost + ` report(c)` + serves},
		"continues after a second reboot between the reports": {reportedCheck, standard,
			reported + `t:reboot() report(a) t:reboot() report(a, b, c)` + serves},

		"ends if one of its servers has died": {activeCheck, standard,
			`d:refuses() t:reboot() t:wait "1m"` + isLost},
		"ends if another server stands in": {activeCheck, standard,
			oneDown + `d:recovers() c:refuses() t:reboot() t:wait "1m"` + isLost},
		"ends if one of its servers boots too late": {activeCheck, standard,
			oneDown + `c:refuses() t:reboot() t:wait "1m" c:recovers() t:wait "1m"` + isLost},
		"ends if a server that starts as down boots too late": {startsAs, standard,
			oneDown + `c:refuses() t:reboot() t:wait "1m" c:recovers() t:wait "1m"` + isLost},
		"ends if a first report is a failure": {reportedCheck, standard,
			reported + `t:reboot() report(a) b:reports "fail" t:wait "5s" report(b, c)` + isLost},
		"stays lost": {activeCheck, standard,
			`b:refuses() c:refuses() d:refuses() t:wait "1m" b:recovers() c:recovers() t:wait "1m" t:reboot() t:wait "1m"` + isLost},
		"is inherited only once": {activeCheck, standard,
			oneDown + `t:reboot() t:wait "1m" b:refuses() c:refuses() t:wait "1m" b:recovers() c:recovers() t:wait "1m"` + isLost},

		"is not in vs.quorum before the first decision": {activeCheck, `function(vs)
			  store.set("calls", store.get("calls", "") .. tostring(vs.quorum) .. "/" .. tostring(vs.inherits_quorum) .. " ")
			  return vs:up(), { quorum = "gained" }
			end`,
			`t:reboot() t:wait "1m" d:refuses() t:wait "1m" assert(t:stored "calls" == "nil/false nil/true gained/false ", t:stored "calls")`},
	} {
		t.Run(name, func(t *testing.T) {
			runStory(t, fmt.Sprintf(rebootSite, tt.check, tt.policy), startRebootSite+tt.story)
		})
	}
}

func TestMissingReportsAfterAReboot(t *testing.T) {
	const (
		served   = `report(a, b, c, d) `
		affected = ` t:expect_problem("service-affected", "4 servers waiting for a first report to check.ttl (a, b, c")`
	)
	for name, tt := range map[string]struct{ check, policy, story string }{
		"page after a minute, until a server reports": {reportedCheck, "nil", served + `
			t:reboot() t:wait "55s" t:expect_no_problem() pages(0)
			t:wait "30s"` + affected + ` pages(1)
			t:expect_called("http.post", { url = "pager", body = "waiting for a first report" }, 1)
			report(a) t:wait "1m" t:expect("web", { "a" }) t:expect_no_problem() pages(2)`},
		"page with a policy function": {reportedCheck, "function(vs) return vs:up() end",
			served + `t:reboot() t:wait "90s"` + affected},
		"page although an active check passes": {`{ check.tcp {}, ` + reportedCheck + ` }`, "nil",
			served + `t:reboot() t:wait "90s"` + affected},
		"page despite a reload": {reportedCheck, "nil",
			served + `t:reboot() t:wait "40s" t:reload() t:wait "30s"` + affected},
		"page once despite further restarts": {reportedCheck, "nil",
			served + `t:reboot() t:wait "30s" t:reboot() t:wait "90s" pages(1) t:restart() t:wait "5m"` + affected + ` pages(1)`},
		"are named beside a reported failure": {reportedCheck, "nil",
			served + `t:reboot() a:reports "fail" t:wait "20s" t:expect_problem("service-affected", "3 servers waiting for a first report")`},

		"are no outage if one server reports in time": {reportedCheck, "nil",
			served + `t:reboot() t:wait "50s" report(a) t:wait "5m" t:expect_no_problem() pages(0)`},
		"are no outage if servers start as up": {`{ check.tcp {}, check.ttl { ttl = "1h", initial = "up" } }`, "nil",
			served + `t:reboot() t:wait "5m" t:expect("web", { "a", "b", "c", "d" }) t:expect_no_problem()`},
		"are no outage of a virtual server that never had clients": {reportedCheck, "nil", served + `
			t:edit("10.0.0.1:80", "10.0.0.2:80") t:wait "5m" t:reboot() t:wait "5m" t:expect("web", {}) t:expect_no_problem()`},
	} {
		t.Run(name, func(t *testing.T) {
			runStory(t, fmt.Sprintf(rebootSite, tt.check, tt.policy), startRebootSite+tt.story)
		})
	}
}
