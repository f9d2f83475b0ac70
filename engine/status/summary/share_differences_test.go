package summary

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"luavs/engine/ha/cluster"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

func statusWith(differences ...cluster.Difference) status.Status {
	addr := netip.MustParseAddrPort("10.0.0.3:8849")
	for i := range differences {
		differences[i].Peer = addr
	}
	return status.Status{Share: &cluster.Status{Peers: []cluster.Peer{{Name: "lb2", Address: addr}}, Differences: differences}}
}

func TestAHintNamesEachDifference(t *testing.T) {
	db := []string{"db"}
	tests := []struct {
		difference             cluster.Difference
		want                   string
		isLoss, isHiddenByFlag bool
	}{
		{cluster.Difference{Kind: cluster.DiffersInService, Services: db}, "lb2 lacks db;", true, false},
		{cluster.Difference{Kind: cluster.DiffersInService, Services: db, IsHere: true}, "unlike lb2, this director lacks db;", false, false},
		{cluster.Difference{Kind: cluster.DiffersInVIP, Services: db}, "lb2 lacks the VIP of db;", true, false},
		{cluster.Difference{Kind: cluster.DiffersInAbility, Services: db}, "lb2 cannot serve db;", true, false},
		{cluster.Difference{Kind: cluster.DiffersInAbility, Services: db, Obstacle: "x is 0"}, "lb2 cannot serve db (x is 0);", true, false},
		{cluster.Difference{Kind: cluster.DiffersInServers, Services: db}, "lb2 lists other servers for db;", false, false},
		{cluster.Difference{Kind: cluster.DiffersInID, VIP: "10.0.0.1", ID: 51, PeerID: 52}, "lb2 has the id 52 for 10.0.0.1, and this director has 51;", false, true},
		{cluster.Difference{Kind: cluster.DiffersInNotifier}, "lb2 has no notifier;", false, true},
	}
	for _, test := range tests {
		s := statusWith(test.difference)
		if got := FailoverHints(s); len(got) != 1 || !strings.HasPrefix(got[0], "HINT peer-differs: "+test.want) {
			t.Errorf("got %q, want %q", got, test.want)
		}
		if got := FailoverLosses(s.Share); (got != nil) != test.isLoss {
			t.Errorf("%s got the losses %q", test.want, got)
		}
		if got, found := assess.FirstNamed(assess.DirectorProblems(s), problem.PeerDiffers); found {
			t.Errorf("%s got the problem %+v, want only a hint", test.want, got)
		}
		s.Silenced = []status.FindingName{"peer-differs"}
		if got := FailoverHints(s); (got == nil) != test.isHiddenByFlag {
			t.Errorf("%s with --silence got %q", test.want, got)
		}
	}
}

func TestOverdueDifferencesAreOneProblemInsteadOfHints(t *testing.T) {
	s := statusWith(
		cluster.Difference{Kind: cluster.DiffersInService, Services: []string{"db"}, IsOverdue: true},
		cluster.Difference{Kind: cluster.DiffersInAbility, Services: []string{"web"}, IsOverdue: true},
	)
	got := problem.EvidenceOf(assess.DirectorProblems(s), problem.PeerDiffers)
	if want := []string{"lb2 lacks db; lb2 cannot serve web"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := FailoverHints(s); got != nil {
		t.Errorf("got the hints %q, want none", got)
	}
}
