package daemon

import (
	"net/netip"
	"testing"

	"luavs/engine/ha/vrrp"
)

func TestAVIPIsDisconnectedOnceWhenItLeaves(t *testing.T) {
	vip := netip.MustParsePrefix("10.0.0.1/24")
	in := func(s vrrp.Status) []vrrp.Status {
		s.Addresses = []vrrp.Address{{Prefix: vip}}
		return []vrrp.Status{s}
	}
	master := in(vrrp.Status{State: vrrp.Master, Priority: 100})
	backup := in(vrrp.Status{State: vrrp.Backup, Priority: 100, Master: netip.MustParseAddr("10.0.0.3")})
	listening := in(vrrp.Status{State: vrrp.Backup, Priority: 100})
	offline := in(vrrp.Status{State: vrrp.Backup, Offline: true})
	withdrawn := in(vrrp.Status{State: vrrp.Backup})
	uncertain := in(vrrp.Status{State: vrrp.Backup, Uncertain: true})
	for _, tt := range []struct {
		name   string
		states [][]vrrp.Status
		want   int
	}{
		{"a backup", [][]vrrp.Status{uncertain, backup, backup}, 0},
		{"a failover", [][]vrrp.Status{master, backup, backup}, 1},
		{"a restart of the worker", [][]vrrp.Status{master, uncertain, master}, 0},
		{"a failover during that restart", [][]vrrp.Status{master, uncertain, backup}, 1},
		{"a short loss of the link", [][]vrrp.Status{master, offline, listening, master}, 0},
		{"a failover during that loss", [][]vrrp.Status{master, offline, listening, backup}, 1},
		{"a withdrawn announce", [][]vrrp.Status{master, withdrawn}, 1},
		{"a removed declaration", [][]vrrp.Status{master, nil}, 1},
	} {
		calls := map[netip.Addr]int{}
		lost := lostVIPs{disconnect: func(ip netip.Addr) { calls[ip]++ }}
		for _, all := range tt.states {
			lost.follow(all)
		}
		if got := calls[vip.Addr()]; got != tt.want {
			t.Errorf("%s: disconnected %d times, want %d", tt.name, got, tt.want)
		}
	}
}
