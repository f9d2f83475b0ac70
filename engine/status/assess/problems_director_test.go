package assess

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
)

func TestAClusterWithAProblemAndNoDirectorsIsUnreachable(t *testing.T) {
	got := clusterProblems(&cluster.Status{Problems: []string{"refused"}}, nil)
	if len(got) != 1 || got[0].Name != problem.ClusterUnreachable {
		t.Errorf("got %+v, want %s", got, problem.ClusterUnreachable)
	}
}

func TestEachFaultOfAVIPIsOneProblem(t *testing.T) {
	peer := netip.MustParseAddr("10.0.0.3")
	tracks := []vrrp.Tracked{{Name: "uplink", State: model.StateDown}, {Name: "disk", State: model.StateUp}}
	yielded := func(s vrrp.Status) vrrp.Status {
		s.Unfit = "it has yielded"
		s.Yield.Since = time.Now()
		return s
	}
	type names = []problem.Name
	tests := map[string]struct {
		vip  vrrp.Status
		want names
	}{
		"a healthy master":   {vrrp.Status{State: vrrp.Master}, nil},
		"a successful yield": {yielded(vrrp.Status{State: vrrp.Backup}), nil},
		"a failed yield":     {yielded(vrrp.Status{State: vrrp.Master}), names{problem.VIPUnfit}},
		"a weighted check":   {vrrp.Status{Tracked: tracks}, names{problem.TrackFailed}},
		"a decisive check":   {vrrp.Status{Tracked: tracks, Unfit: tracks[0].Failure()}, names{problem.VIPUnfit}},
		"the only peer":      {vrrp.Status{LostPeer: peer, Missing: []netip.Addr{peer}}, names{problem.PeerGone}},
		"one of the peers":   {vrrp.Status{Missing: []netip.Addr{peer}}, names{problem.PeerGone}},
	}
	for name, tt := range tests {
		var got names
		for _, p := range vipProblems(tt.vip) {
			got = append(got, p.Name)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}
