package cli

import (
	"strings"
	"testing"

	"luavs/engine/ha/cluster"
	"luavs/engine/status"
)

func TestYieldWarnsOnlyOfWhatTheNextMasterWouldNotServe(t *testing.T) {
	current := status.Status{Share: &cluster.Status{
		Peers: []cluster.Peer{{Name: "lb2"}},
		Differences: []cluster.Difference{
			{Kind: cluster.DiffersInService, Services: []string{"db"}},
			{Kind: cluster.DiffersInService, Services: []string{"mail"}, IsHere: true},
			{Kind: cluster.DiffersInServers, Services: []string{"web"}},
		},
	}}
	var got strings.Builder

	warnOfDifferences(current, &got)

	if want := "warning: lb2 lacks db; those clients are not served while it is master\n"; got.String() != want {
		t.Errorf("got %q, want %q", &got, want)
	}
}
