package assess

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/status"
)

func TestAStoppedDirectorIsOneProblemOnceItIsOverdue(t *testing.T) {
	now := time.Unix(100_000, 0)
	overdue := now.Add(-longestReboot)
	peer := netip.MustParseAddrPort("192.0.2.2:7000")
	pair := func(stopped time.Time) *cluster.Status {
		return &cluster.Status{Peers: []cluster.Peer{{Address: peer, State: cluster.PeerStopped, Stopped: stopped}}}
	}
	sawStop := vrrp.Status{Stopped: map[netip.Addr]time.Time{peer.Addr(): overdue}}
	tests := []struct {
		name  string
		share *cluster.Status
		vip   vrrp.Status
		want  int
	}{
		{"seen by VRRP", nil, sawStop, 1},
		{"seen by a pair", pair(overdue), vrrp.Status{}, 1},
		{"seen by both", pair(overdue), sawStop, 1},
		{"seen by a cluster", &cluster.Status{Stopped: map[string]time.Time{"lb2": overdue}}, vrrp.Status{}, 1},
		{"it may still be rebooting", pair(overdue.Add(time.Second)), vrrp.Status{}, 0},
		{"no time of a stop", pair(time.Time{}), vrrp.Status{}, 0},
		{"it has returned without share", pair(overdue), vrrp.Status{Master: peer.Addr()}, 0},
	}
	for _, tt := range tests {
		got := overdueDirectors(status.Status{Now: now, Share: tt.share, VIPs: []vrrp.Status{tt.vip}})
		if len(got) != tt.want {
			t.Errorf("%s: got %+v, want %d problems", tt.name, got, tt.want)
		}
	}
}
