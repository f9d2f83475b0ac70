package summary

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
)

func TestTheLineOfAVIPEndsWithItsEligibilityAndPeer(t *testing.T) {
	peer := netip.MustParseAddr("10.0.0.3")
	tests := map[string]vrrp.Status{
		"is eligible; peer 10.0.0.3": {ID: 1, State: vrrp.Master, Fit: true, Peer: peer},
		"is eligible; no peer seen":  {ID: 1, State: vrrp.Master, Fit: true},
		"is ineligible: no link":     {ID: 1, State: vrrp.Backup, Unfit: "no link", Peer: peer},
		"47h: withdrawn":             {Reason: "withdrawn", Unfit: "no link", Since: now.Add(-47 * time.Hour)},
		"2d: announced":              {Reason: "announced", Since: now.Add(-48 * time.Hour)},
	}
	for want, vip := range tests {
		if got := VIPText(vip, now); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end with %q", got, want)
		}
	}
}

func TestEachFaultOfAVIPIsOneProblem(t *testing.T) {
	peer := netip.MustParseAddr("10.0.0.3")
	tracks := []vrrp.Tracked{{Name: "uplink", State: model.StateDown}, {Name: "disk", State: model.StateUp}}
	yielded := func(s vrrp.Status) vrrp.Status {
		s.Unfit = "it has yielded"
		s.Yield.Since = now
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
