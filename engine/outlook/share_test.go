package outlook

import (
	"net/netip"
	"strings"
	"testing"

	"luavs/engine/model"
	"luavs/engine/share"
)

func TestTheLineOfAClusterOmitsWhatDoesNotApply(t *testing.T) {
	tests := map[string]share.Status{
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
	tests := map[string]share.Peer{
		"lb2 at 10.0.0.3": {Name: "lb2", Address: netip.AddrPortFrom(addr, share.DefaultPeerPort)},
		"10.0.0.3:99":     {Address: netip.AddrPortFrom(addr, 99)},
	}
	for want, peer := range tests {
		if got := peerTitle(peer); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAClusterWithAProblemAndNoDirectorsIsUnreachable(t *testing.T) {
	got := clusterProblems(&share.Status{Problems: []string{"refused"}}, nil)
	if len(got) != 1 || got[0].Name != model.ProblemClusterUnreachable {
		t.Errorf("got %+v, want %s", got, model.ProblemClusterUnreachable)
	}
}
