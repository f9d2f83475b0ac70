package library_test

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
)

// This file tests policy.standard, the built-in function that decides which servers are in the IPVS table.
//
// A row of a table has a name, the declared servers, the members of the IPVS table before the decision, and the wanted
// members. "b3" is server b with weight 3, and s is the sorry server, which serves when the others cannot. The suffix
// "-" means down, "-9" down for nine seconds, "?" not yet checked, and "!" in maintenance; see decisionCase.

// The quorum is the total weight that the servers that are up must have. With a hysteresis, it is lost below
// quorum - hysteresis, and gained at quorum + hysteresis.
func TestStandardPolicyReportsWhetherItHasItsQuorum(t *testing.T) {
	const withHysteresis = `quorum = 3, hysteresis = 1`
	tests := []struct {
		options, servers, members string
		previous, want            model.Quorum
	}{
		{servers: "a1 b1-", members: "a1", want: "gained"},
		{servers: "a1- b1-", members: "a1", want: "lost"},
		{options: `quorum = 3`, servers: "a1 b1", members: "a1 b1", previous: "gained", want: "lost"},
		{options: withHysteresis, servers: "a3", want: "lost"},
		{options: withHysteresis, servers: "a2", members: "a2", previous: "gained", want: "gained"},
		{options: withHysteresis, servers: "a3", members: "a3", previous: "lost", want: "lost"},
		{options: withHysteresis, servers: "a4", members: "a3", previous: "lost", want: "gained"},
		{options: `backups = { c }`, servers: "a1- c1", members: "a1", want: "lost"},
	}
	for _, tt := range tests {
		service := loadLetterService(t, "policy = policy.standard { "+tt.options+" }")
		view := letterView(t, service, tt.servers, tt.members)
		view.Quorum = tt.previous

		got := mustDecide(t, service, view).Quorum

		if got != tt.want {
			t.Errorf("{ %s } with %s, after %q: got %q, want %q", tt.options, tt.servers, tt.previous, got, tt.want)
		}
	}
}

func TestStandardPolicyChoosesTheServersThatAreUp(t *testing.T) {
	expectDecisions(t, `policy.standard {}`, []decisionCase{
		{"all servers that are up serve", "a1 b3 c1-", "a1", "a1 b3"},
		{"none serves if all are down", "a1- b1-", "a1", ""},
		{"an unchecked member stays", "a1? b1", "a1 b1", "a1 b1"},
		{"an unchecked server does not join", "a1? b1", "b1", "b1"},
	})
	expectDecisions(t, `policy.standard { on_down = "zero" }`, []decisionCase{
		{"a failed server stays with weight 0", "a1 b3-", "a1 b3", "a1 b0"},
		{"all failed servers stay with weight 0", "a1- b3-", "a1 b3", "a0 b0"},
		{"an unchecked member keeps weight 0", "a1? b1", "a0 b1", "a0 b1"},
	})
	expectDecisions(t, `policy.standard { on_down = "drain" }`, []decisionCase{
		{"only b has a connection, and stays with weight 0", "a1 b1- c1-", "a1 b1 c1", "a1 b0"},
	})
}

func TestStandardPolicyUsesTheSorryServerWhileNoOtherCanServe(t *testing.T) {
	expectDecisions(t, `policy.standard { sorry_server = s }`, []decisionCase{
		{"one server is enough by default", "a1 b1-", "a1 b1", "a1"},
		{"it serves when all are down", "a1- b1-", "a1", "s1"},
		{"it leaves when a server recovers", "a1 b1-", "s1", "a1"},
		{"it serves at the start if all are down", "a1- b1-", "", "s1"},
		{"it stays out at the start if one is up", "a1 b1-", "", "a1"},
		{"a server with weight 0 does not keep it out", "a0 b1-", "a1", "s1"},
	})
	expectDecisions(t, `policy.standard { sorry_server = s, on_down = "zero" }`, []decisionCase{
		{"failed servers stay with weight 0", "a1- b2-", "a1", "a0 b0 s1"},
	})
	expectDecisions(t, `policy.standard { sorry_server = { s, weight = 9 } }`, []decisionCase{
		{"it can have its own weight", "a1-", "a1", "s9"},
	})
}

func TestStandardPolicyAcceptsADeclaredServerAsTheSorryServer(t *testing.T) {
	expectDecisions(t, `policy.standard { sorry_server = a }`, []decisionCase{
		{"it is an ordinary member while it is up", "a1 b1", "a1 b1", "a1 b1"},
		{"it serves when all are down", "a1- b1-", "a1 b1", "a1"},
		{"it leaves when another server recovers", "a1- b1", "a1", "b1"},
	})
	expectDecisions(t, `policy.standard { sorry_server = a, on_down = "zero" }`, []decisionCase{
		{"only the other failed servers get weight 0", "a1- b1-", "a1 b1", "a1 b0"},
	})
}

func TestStandardPolicyUsesTheSorryServerWhileTheQuorumIsLost(t *testing.T) {
	// These numbers are those of the example in keepalived's documentation.
	expectDecisions(t, `policy.standard { sorry_server = s, quorum = 5, hysteresis = 2 }`, []decisionCase{
		{"it is kept at weight 5", "a5 b2-", "a5 b2", "a5"},
		{"it is kept at weight 3", "a3 b4-", "a3 b4", "a3"},
		{"it is lost at weight 2", "a2 b5-", "a2 b5", "s1"},
		{"it stays lost at weight 6", "a6 b1-", "s1", "s1"},
		{"it is regained at weight 7", "a6 b1", "s1", "a6 b1"},
		{"it counts as lost at the start", "a6 b1-", "", "s1"},
	})
	expectDecisions(t, `policy.standard { sorry_server = s, quorum = 2, hysteresis = 1 }`, []decisionCase{
		{"it is always lost at weight 0", "a3- b1-", "a3", "s1"},
	})
	expectDecisions(t, `policy.standard { sorry_server = s, quorum = 3, on_down = "zero" }`, []decisionCase{
		{"servers that are up wait with weight 0", "a1 b2-", "s1", "a0 b0 s1"},
	})

	const weightedSorry = `policy.standard { sorry_server = { s, weight = 9 }, quorum = 5, hysteresis = 2 }`
	expectDecisions(t, weightedSorry, []decisionCase{
		{"a sorry server with its own weight shows that it was lost", "a5 b2-", "s9", "s9"},
	})
	expectDecisions(t, `policy.standard { quorum = 3 }`, []decisionCase{
		{"without a sorry server the remaining servers serve", "a1 b1-", "a1 b1", "a1"},
	})
}

// As in Envoy, panic mode ignores the health checks while less than the given share of the servers is up.
func TestStandardPolicyUsesAllServersInPanicMode(t *testing.T) {
	expectDecisions(t, `policy.standard { panic = "50%" }`, []decisionCase{
		{"there is no panic at the threshold", "a1 b1-", "a1", "a1"},
		{"servers in maintenance cause no panic", "a1! b1! c1! d1", "d1", "d1"},
		{"servers with weight 0 prevent no panic", "a0 b0 c1- d1-", "d1", "a0 b0 c1 d1"},
		{"servers with weight 0 cause no panic", "a0- b0- c1- d1", "d1", "d1"},
	})
	expectDecisions(t, `policy.standard { panic = "51%" }`, []decisionCase{
		{"all serve below the threshold", "a1 b3-", "a1", "a1 b3"},
	})
	expectDecisions(t, `policy.standard { panic = "30%" }`, []decisionCase{
		{"all serve if all are down", "a1- b3-", "a1", "a1 b3"},
	})
	expectDecisions(t, `policy.standard { panic = "30%", on_down = "zero" }`, []decisionCase{
		{"a panic overrides on_down", "a1- b3-", "a1", "a1 b3"},
		{"on_down applies without a panic", "a1 b3-", "a1", "a1 b0"},
	})
}

func TestStandardPolicyRemovesNoMoreServersThanMaxEjection(t *testing.T) {
	expectDecisions(t, `policy.standard { max_ejection = "10%" }`, []decisionCase{
		{"one server may always be removed", "a1 b1- c1 d1", "a1 b1 c1 d1", "a1 c1 d1"},
	})
	expectDecisions(t, `policy.standard { max_ejection = "50%" }`, []decisionCase{
		{"a failed server that is still a member stays", "a1 b1-9 c1-5 d1-7", "a1 c1", "a1 c1"},
		{"the servers that failed last serve", "a1- b1-9 c1-5 d1-7", "a1", "a1 c1"},
		{"servers in maintenance do not count", "a1! b1! c1-9 d1-5", "d1", "d1"},
		{"servers with weight 0 do not count", "a0 b0 c1-9 d1-5", "d1", "a0 b0 d1"},
	})
}

func TestStandardPolicyFillsUpToMinimumUpWithFailedServers(t *testing.T) {
	expectDecisions(t, `policy.standard { minimum_up = 2 }`, []decisionCase{
		{"the server that failed last is used", "a1 b1-9 c1-5", "a1", "a1 c1"},
		{"a server in maintenance is not used", "a1! b1-9 c1-5 d1", "d1", "c1 d1"},
	})
	expectDecisions(t, `policy.standard { minimum_up = 9 }`, []decisionCase{
		{"all serve if there are too few", "a1 b1-9", "a1", "a1 b1"},
	})
	expectDecisions(t, `policy.standard { minimum_up = 1 }`, []decisionCase{
		{"no failed server is used above the minimum", "a1 b1 c1-5", "a1", "a1 b1"},
		{"a server with weight 0 does not count", "a0 b1-", "a0 b1", "a0 b1"},
		{"a failed server with weight 0 is not used", "a0-1 b1-9", "", "b1"},
	})
}

func TestStandardPolicyUsesBackupsWhileTheQuorumIsLost(t *testing.T) {
	expectDecisions(t, `policy.standard { backups = { c } }`, []decisionCase{
		{"a backup waits", "a1 b1- c1", "a1", "a1"},
		{"none serves if the backup is down too", "a1- c1-", "c1", ""},
	})
	expectDecisions(t, `policy.standard { backups = { c }, on_down = "zero" }`, []decisionCase{
		{"a backup waits with weight 0", "a1 b1- c1", "a1", "a1 b0 c0"},
	})
	expectDecisions(t, `policy.standard { backups = { c }, sorry_server = s }`, []decisionCase{
		{"a backup is preferred to the sorry server", "a1- b1- c1", "a1", "c1"},
		{"the sorry server serves if the backup is down too", "a1- c1-", "c1", "s1"},
	})
	expectDecisions(t, `policy.standard { backups = { c }, quorum = 2, hysteresis = 1 }`, []decisionCase{
		{"a backup leaves when the quorum is regained", "a3 c1", "c1", "a3"},
		{"a backup stays within the hysteresis", "a2 c1", "c1", "c1"},
	})
	expectDecisions(t, `policy.standard { backups = { c }, quorum = 2 }`, []decisionCase{
		{"the remaining servers serve if the backup is down", "a1 b1- c1-", "a1 b1", "a1"},
	})
}

// Each item of backups is a tier, which is one address or a list of them.
func TestStandardPolicyUsesTheFirstTierOfBackupsThatCanServe(t *testing.T) {
	expectDecisions(t, `policy.standard { backups = { { b, c }, d } }`, []decisionCase{
		{"a tier serves as a whole", "a1- b1 c2 d1", "a1", "b1 c2"},
		{"the next tier replaces a failed one", "a1- b1- c2- d1", "b1", "d1"},
	})
	expectDecisions(t, `policy.standard { backups = { b, c } }`, []decisionCase{
		{"a tier with weight 0 is skipped", "a1- b0 c2", "a1", "c2"},
		{"the first tier returns when it recovers", "a1- b1 c2", "c2", "b1"},
	})
}

func TestMinimumUpTreatsAMemberWithoutWeightLikeAnAbsentServer(t *testing.T) {
	expectDecisions(t, `policy.standard { minimum_up = 1 }`, []decisionCase{
		{"the absent server went down last", "a1-9 b1-2", "a0", "b1"},
		{"the member went down last", "a1-9 b1-2", "b0", "b1"},
	})
}

func TestStandardPolicyChoosesTheSameFailedServerAtAnyMoment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		service := loadLetterService(t, "policy = policy.standard { minimum_up = 1 }")
		view := letterView(t, service, "a1- b1-", "")
		view.Servers[0].Since = time.Now().Add(-time.Second / 2)
		view.Servers[1].Since = time.Now()

		for tenths := range 10 {
			if got := formatLetterMembers(mustDecide(t, service, view).Members); got != "a1" {
				t.Errorf("after %d tenths of a second: got %q, want a1", tenths, got)
			}
			time.Sleep(time.Second / 10)
		}
	})
}
