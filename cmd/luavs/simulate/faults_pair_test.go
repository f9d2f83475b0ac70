//go:build !race

package simulate

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"luavs/cmd/luavs/simulate/faults"
	"luavs/internal/testkit/servertest"
)

const pairSite = faultySite + `local vip = vrrp "web" { interface = "eth0", id = 51, addresses = { "10.0.0.1" } } ` +
	`share { peers = { "10.0.0.2", "10.0.0.3" }, secret_file = "/etc/luavs/pair.secret" }` + "\n"

// wantPairHints wants a hint for each pattern, which matches its text and its cure. Its test must fail once it is saved.
func wantPairHints(t *testing.T, source string, patterns ...string) {
	t.Helper()
	report := passingSearch(t, policyWithTests(t, "web", source, ""))
	hints := report.advice.PairHints
	if len(hints) != len(patterns) || report.IsIncomplete || len(hints) > 0 && !report.HasPairHints {
		t.Fatalf("got the notes %q and the hints\n%s\nwant %q", report.Gaps, textsOf(hints), patterns)
	}
	for i, hint := range hints {
		if text := hint.Text + "\n" + hint.Cure; !regexp.MustCompile("(?s)" + patterns[i]).MatchString(text) {
			t.Errorf("got %s\nwant %s", text, patterns[i])
		}
		saved := runFile(t, FaultSearch{Policy: policyWithTests(t, "web", source, hint.Test)}.testPath())[0]
		if !regexp.MustCompile("t:expect_|was cut").MatchString(fmt.Sprint(saved.Err)) {
			t.Errorf("got %v from the test\n%s", saved.Err, hint.Test)
		}
	}
}

func textsOf(hints []faults.PairHint) string {
	var texts []string
	for _, hint := range hints {
		texts = append(texts, hint.Text)
	}
	return strings.Join(texts, "\n")
}

func TestPairSearchNoticesAChangeThatIsMissedDuringATakeover(t *testing.T) {
	wantPairHints(t, pairSite+`on("down", function(ev) if web.in_charge then exec.run { "dns", ev.server.name } end end)`,
		`web.lua:3 makes 0 successful calls \(exec.run dns web1\) instead of 1 if .* lb. loses power a second before.*every\("1m"`,
		`web.lua:3 makes 2 successful calls .*local name, state = .*must\(.*store.set\(name, state\)`)
}

func TestExtendedPairSearchAcceptsAJobThatAppliesThePresentState(t *testing.T) {
	servertest.Extended(t)
	wantPairHints(t, pairSite+`local function apply(rs) exec.run { "dns", rs.name, rs.state } end
		on({ "up", "down" }, function(ev) if ev.service.in_charge then apply(ev.server) end end)
		every("1m", { once = true }, function() for _, rs in ipairs(web.servers) do apply(rs) end end)`)
}

func TestPairSearchNoticesAnAbandonedRoll(t *testing.T) {
	wantPairHints(t, pairSite+`cron("0 3 * * *", roll { service = web, function(rs) exec.run { "ssh", rs.ip, "restart", timeout = "1m" } end })`,
		`makes 0 successful calls \(exec.run ssh\) instead of 2 .*no short cure. These problems tell .*job-failed`)
}

func TestExtendedPairSearchNoticesALostJob(t *testing.T) {
	servertest.Extended(t)
	wantPairHints(t, pairSite+`cron("0 3 * * *", { name = "backup", once = true, catch_up = "1h" }, function()
			web.servers[1]:drain { duration = "1h" } sleep "5s" exec.run { "backup" } web.servers[1]:resume()
		end)`, `makes 0 successful calls \(exec.run backup\) instead of 1 .*store.set\("done"`)
}

func TestExtendedPairSearchAcceptsAJobThatRecordsItsSuccess(t *testing.T) {
	servertest.Extended(t)
	wantPairHints(t, pairSite+`cron("*/5 3 * * *", { name = "backup", once = true }, function()
			local today = os.date "%F"
			if store.get "done" == today then return end
			sleep "5s" exec.run { "backup" }
			store.set("done", today)
		end)`)
}

func TestExtendedPairSearchMakesACallOfAHandlerFail(t *testing.T) {
	servertest.Extended(t)
	wantPairHints(t, pairSite+`on("master", function() exec.run { "tell" } exec.run { "claim" } end)`,
		`the call at web.lua:3 fails once.*on\("master", function\(\) exec.run`)
	wantPairHints(t, pairSite+`on("master", function() exec.run { "tell" } end)
		on("master", function() exec.run { "claim" } end)`)
}

func TestPairSearchNoticesThatTheReturnOfAPoolCutsConnections(t *testing.T) {
	pools := strings.Replace(pairSite, `name = "web",`, `name = "web", policy = function(vs) return { vs:up()[1] } end,`, 1)
	wantPairHints(t, pools, `192.168.0.2:80 in web is healthy, but its connections are cut.*drain = "1h"`)
	wantPairHints(t, strings.Replace(pools, `name = "web",`, `name = "web", drain = "5m",`, 1))
}

func TestExtendedPairSearchAcceptsAJobThatReadsTheCountersOfANewMaster(t *testing.T) {
	servertest.Extended(t)
	wantPairHints(t, pairSite+`every("1m", { once = true }, function()
			if web.stats.connection_rate < 500 then exec.run { "shrink" } end
		end)`)
}

func TestExtendedPairSearchAcceptsWhatEachDirectorDoesForItself(t *testing.T) {
	servertest.Extended(t)
	wantPairHints(t, pairSite+`cron("0 3 * * *", { once = false }, function() exec.run { "logrotate" } end)`)
}

func TestPairSearchSaysThatItLeavesOutThreeDirectors(t *testing.T) {
	const source = `vrrp "web" { interface = "eth0", id = 51, peers = { "10.0.0.2", "10.0.0.3", "10.0.0.4" } }`
	r := passingSearch(t, policyWithTests(t, "web", source, ""))
	if len(r.Gaps) > 0 || !strings.Contains(fmt.Sprint(r.Remarks), "failovers were not searched") {
		t.Errorf("got the notes %q and the remarks %q", r.Gaps, r.Remarks)
	}
}

func TestPairSearchFindsABugInAHandlerThatOnlyAPairRuns(t *testing.T) {
	wantFault(t, policyWithTests(t, "web", pairSite+`on("unfit", function(ev) log.info(ev.server.name) end)`, ""), "web.lua:3:")
}
