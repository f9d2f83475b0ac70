package summary

import (
	"net/netip"
	"strings"
	"testing"

	"luavs/engine/ha/cluster"
	"luavs/engine/model/problem"
)

func TestTheLineOfAClusterOmitsWhatDoesNotApply(t *testing.T) {
	tests := map[string]cluster.Status{
		"runs 3 of 9 checks":       {Checked: 3, Targets: 9},
		"decides 1 without a vote": {Undecided: 1},
	}
	for want, cluster := range tests {
		if got := ShareText(&cluster); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end with %q", got, want)
		}
	}
}

func TestAPeerIsShownWithoutTheDefaultPort(t *testing.T) {
	addr := netip.MustParseAddr("10.0.0.3")
	tests := map[string]cluster.Peer{
		"lb2 at 10.0.0.3": {Name: "lb2", Address: netip.AddrPortFrom(addr, cluster.DefaultPeerPort)},
		"10.0.0.3:99":     {Address: netip.AddrPortFrom(addr, 99)},
	}
	for want, peer := range tests {
		if got := peerTitle(peer); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAClusterWithAProblemAndNoDirectorsIsUnreachable(t *testing.T) {
	got := clusterProblems(&cluster.Status{Problems: []string{"refused"}}, nil)
	if len(got) != 1 || got[0].Name != problem.ClusterUnreachable {
		t.Errorf("got %+v, want %s", got, problem.ClusterUnreachable)
	}
}
