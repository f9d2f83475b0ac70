//go:build !race

package rehearse

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/luaapi/scripttest"
)

const (
	pairedSite = `
local vip = vrrp "pair" { interface = "eth0", id = 51, addresses = "10.0.0.1" }
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
`
	// The handler fails unless the job has run before the election.
	needsEarlyJob = pairedSite + `
local early
every("1s", function() early = { n = 1 } end)
on("master", function() print(early.n) end)
`
	// The handler reads a response that no test provides, unless the job has run before the election.
	guessesWithoutEarlyJob = pairedSite + `
local early
every("1s", function() early = true end)
on("master", function() if not early then print(pcall(function() return http.get("http://a.invalid").body end)) end end)
`
	electionWords = "vrrp has a master"
)

func TestAFaultThatNeedsTheWaitForAMasterIsAHint(t *testing.T) {
	_, advice := adviceFor(t, needsEarlyJob, "")

	if hints := advice.ScenarioHints; !strings.Contains(hints, electionWords) || !strings.Contains(hints, "web.lua:7") {
		t.Errorf("got the hints %q, want one with the election and the line of the handler", hints)
	}
}

func TestAnotherFaultOfSuchAPolicyStillFailsOnce(t *testing.T) {
	const bug = `cron("0 3 * * *", function() print(vip.state .. {}) end)`
	policy := policyWithTests(t, "web", needsEarlyJob+bug, "")

	reports := searchFaults(t, policy)

	if len(reports) != 1 || !strings.Contains(reports[0].Report(false), "web.lua:8") {
		t.Fatalf("got %+v, want only the fault of the nightly job", reports)
	}
	if hints := reports[0].advice.ScenarioHints; !strings.Contains(hints, "web.lua:7") || strings.Contains(hints, "web.lua:8") {
		t.Errorf("got the hints %q, want only one for the handler", hints)
	}
}

func TestAJobThatFailsOnlyBeforeTheElectionIsNoFault(t *testing.T) {
	const code = `every("1s", function() local master = vip.state == "master" and {} print(master.n) end)`

	wantExemplary(t, policyWithTests(t, "web", pairedSite+code, ""))
}

func TestANoteThatNeedsTheWaitForAMasterDoesNotFailAStrictSearch(t *testing.T) {
	search := FaultSearch{Policy: policyWithTests(t, "web", guessesWithoutEarlyJob, ""), Limit: time.Hour, IsStrict: true}
	var hints string
	search.Advise = func(a Advice) { hints = a.ScenarioHints }

	search.Run(func(r Result, _ string) {
		if r.Err != nil || len(r.Gaps) > 0 {
			t.Errorf("got the error %v and the gaps %q, want neither", r.Err, r.Gaps)
		}
	})

	if !strings.Contains(hints, "a.invalid") {
		t.Errorf("got the hints %q, want one for the request", hints)
	}
}

func TestTheSearchTakesAllMocksOfATestThatNeedsEarlyJobs(t *testing.T) {
	const (
		job   = `cron("0 3 * * *", function() print(try(http.get "http://a.invalid").body) end)`
		tests = `test("early", function(t)
  t:load "web.lua" t:wait "2s" assert(t:stored "first")
  t:answer("http.get", { url = "a.invalid" }, { body = "x" })
end)`
	)

	if gaps := wantNoFault(t, policyWithTests(t, "web", electedSite+job, tests)); len(gaps) > 0 {
		t.Errorf("got the gaps %q, want none", gaps)
	}
}

func TestAGapThatNeedsTheWaitForAMasterIsARemark(t *testing.T) {
	r := runStory(t, guessesWithoutEarlyJob, `t:load "p.lua" t:wait "10s"`)

	if len(r.Gaps) > 0 || len(r.Remarks) != 1 {
		t.Errorf("got the gaps %q and the remarks %q, want only one remark", r.Gaps, r.Remarks)
	}
}

func TestAnErrorThatNeedsTheWaitForAMasterDoesNotFailAnOutage(t *testing.T) {
	allowed := scripttest.Everything
	allowed.Networks = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/24")}
	outage := Outage{
		Policies: []string{policyWithTests(t, "web", needsEarlyJob, "")}, Allow: allowed,
		Down: []string{"192.168.0.1:80"}, At: time.Now(), For: time.Minute,
	}
	var out strings.Builder

	err := outage.Play(&out)

	if err != nil || !strings.Contains(out.String(), electionWords) || !strings.Contains(out.String(), "web.lua:7") {
		t.Errorf("got the error %v and\n%s\nwant only a hint with the line of the handler", err, &out)
	}
}
