//go:build !race

package simulate

import (
	"io"
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/luatest"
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
)

func TestAFaultThatNeedsTheWaitForAMasterFailsTheSearch(t *testing.T) {
	wantFault(t, policyWithTests(t, "web", needsEarlyJob, ""), "web.lua:7")
}

func TestAJobThatFailsOnlyBeforeTheElectionIsNoFault(t *testing.T) {
	const code = `every("1s", function() local master = vip.state == "master" and {} print(master.n) end)`

	// The job does fail on a backup, so a third director keeps the search from playing a pair.
	site := strings.Replace(pairedSite, "id = 51,", `id = 51, peers = { "10.0.0.2", "10.0.0.3", "10.0.0.4" },`, 1)
	wantExemplary(t, policyWithTests(t, "web", site+code, ""))
}

func TestAnErrorThatNeedsTheWaitForAMasterFailsAnOutage(t *testing.T) {
	allowed := luatest.Everything
	allowed.Networks = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/24")}
	outage := Outage{
		Policies: []string{policyWithTests(t, "web", needsEarlyJob, "")}, Allow: allowed,
		Down: []string{"192.168.0.1:80"}, At: time.Now(), For: time.Minute,
	}

	err := outage.Play(io.Discard)

	if err == nil || !strings.Contains(err.Error(), "web.lua:7") {
		t.Errorf("got the error %v, want one with the line of the handler", err)
	}
}
