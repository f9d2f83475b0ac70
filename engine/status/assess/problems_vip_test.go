package assess

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
)

func TestWhoHoldsTheVIP(t *testing.T) {
	other := netip.MustParseAddr("10.0.0.3")
	addresses := []vrrp.Address{{Prefix: netip.MustParsePrefix("fe80::1/64")}, {Prefix: netip.MustParsePrefix("fd00::1/64")}}
	var (
		master     = vrrp.Status{State: vrrp.Master}
		backup     = vrrp.Status{State: vrrp.Backup}
		offline    = vrrp.Status{Offline: true}
		barred     = vrrp.Status{NoMaster: true}
		lostPeer   = vrrp.Status{NoMaster: true, LostPeer: other}
		lostMaster = vrrp.Status{NoMaster: true, LostPeer: other, SilentMaster: other}
	)
	says := func(vip vrrp.Status) cluster.VIPReport {
		vip.Addresses = addresses
		return cluster.VIPReport{IsCurrent: true, States: VIPStates([]vrrp.Status{vip})}
	}
	said := func(vip vrrp.Status) cluster.VIPReport { return cluster.VIPReport{States: says(vip).States} }
	older := cluster.VIPReport{IsCurrent: true}
	fault := time.Unix(1000, 0)
	stopped := cluster.VIPReport{StoppedAt: fault.Add(-time.Minute)}
	stoppedLater := cluster.VIPReport{StoppedAt: fault.Add(time.Minute)}
	unrelated := cluster.VIPReport{IsCurrent: true, States: VIPStates([]vrrp.Status{{State: vrrp.Master, Addresses: addresses[:1]}})}

	with := func(reports ...cluster.VIPReport) *cluster.Status { return &cluster.Status{VIPReports: reports} }
	withCrashInEtcd := func(reports ...cluster.VIPReport) *cluster.Status {
		return &cluster.Status{VIPReports: reports, Missing: []string{"lb2"}}
	}
	withLostPeer := func(reports ...cluster.VIPReport) *cluster.Status {
		peer := cluster.Peer{Address: netip.MustParseAddrPort("10.0.1.3:1"), State: cluster.PeerUnreachable}
		return &cluster.Status{VIPReports: reports, Peers: []cluster.Peer{peer}}
	}

	const vacant, unconfirmed, quiet = problem.NoMaster, problem.VIPUnconfirmed, ""
	for _, c := range []struct {
		name    string
		own     vrrp.Status
		cluster *cluster.Status
		want    problem.Name
	}{
		{"both links are down", offline, with(says(offline)), vacant},
		{"and then share fails", offline, withLostPeer(said(offline)), vacant},
		{"another pair shares the etcd", offline, with(says(offline), unrelated), vacant},
		{"the other is barred", offline, with(says(barred)), vacant},
		{"the other has crashed", offline, withCrashInEtcd(), vacant},
		{"the other is master", offline, with(says(master)), quiet},
		{"a third is about to take over", offline, with(says(offline), says(backup)), quiet},
		{"all cables are pulled", offline, withLostPeer(said(master)), quiet},
		{"etcd is out of reach", offline, with(), quiet},
		{"the other is older", offline, with(older), quiet},
		{"the backup was stopped", offline, with(stopped), vacant},
		{"and a third has lost its link", offline, with(stopped, says(offline)), vacant},
		{"but a third has taken over", offline, with(stopped, says(master)), quiet},
		{"but a third is unreachable", offline, withLostPeer(stopped, said(backup)), quiet},
		{"the backup is only unreachable", offline, withLostPeer(said(backup)), quiet},
		{"it took over, and kept the VIP when it stopped", offline, with(stoppedLater), quiet},
		{"a third has stopped since", offline, with(says(offline), stoppedLater), quiet},
		{"the other leaves VRRP to keepalived", offline, with(unrelated), quiet},
		{"nothing is shared", offline, nil, quiet},

		{"the silent master has lost its link", lostMaster, with(says(offline)), vacant},
		{"it has crashed", lostMaster, withLostPeer(said(master)), vacant},
		{"and a third has lost its link", lostMaster, withLostPeer(said(master), says(offline)), vacant},
		{"it has left an etcd with another pair", lostMaster, withCrashInEtcd(unrelated), vacant},
		{"it had returned from a stop without share", lostMaster, with(stopped), unconfirmed},
		{"it still serves", lostMaster, with(says(master)), unconfirmed},
		{"a master serves that was never heard", barred, with(says(master)), unconfirmed},
		{"an older one is barred too", barred, with(older), vacant},
		{"an older one runs unheard", lostPeer, with(older), unconfirmed},
		{"the other has stopped, and nobody answers ARP", barred, with(stopped), vacant},
	} {
		c.own.Addresses = addresses
		c.own.Since = fault
		var got problem.Name
		for _, p := range vacancyProblems(c.own, c.cluster) {
			got = p.Name
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
