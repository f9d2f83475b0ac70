package summary

import (
	"fmt"
	"net/netip"
	"testing"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/status"
)

func TestLinesOfAPair(t *testing.T) {
	pair := func(change func(*vrrp.Status, *cluster.Peer)) status.Status { return asPair(machines("."), change) }
	withoutShare := pair(func(*vrrp.Status, *cluster.Peer) {})
	withoutShare.Share, withoutShare.Host = nil, "host1"
	split := pair(asBackup)
	split.VIPs = append(split.VIPs, withoutShare.VIPs...)
	ineligible := func(vip *vrrp.Status, _ *cluster.Peer) { vip.Fit, vip.Unfit = false, "eth1 is down" }
	for want, s := range map[string]status.Status{
		"lb1 backup: ready to take over|lb2 master: holds 10.0.0.1, in sync|":                                 pair(asBackup),
		"host1 master: holds 10.0.0.1|10.0.0.3 backup: readiness unknown|":                                    withoutShare,
		"lb1 master: holds 10.0.0.1|lb2 unknown: lost contact, so there is no backup|":                        pair(losePeer),
		"lb1 master: holds 10.0.0.1, but is ineligible: eth1 is down|lb2 backup: readiness unknown, in sync|": pair(ineligible),
		"lb1 master: holds 10.0.0.1|lb2 backup: ready to take over, in sync|":                                 pair(peerSays(cluster.Takeover{Readiness: cluster.ReadinessReady})),
		"lb1 master: holds 10.0.0.1|lb2 backup: not ready to take over: it has yielded (kernel)|":             pair(peerSays(cluster.Takeover{Readiness: cluster.ReadinessYielded, Reason: "kernel"})),
		"": split,
	} {
		o := viewOfAll(t, s).Summary
		got := ""
		for _, l := range o.Pair {
			got += fmt.Sprintf("%s %s: %s|", l.Name, l.Role, l.Note)
		}
		if got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
		for _, g := range o.Open {
			if !g.InLines {
				t.Errorf("%s: %s would appear twice", want, g.Name)
			}
		}
	}
}

func TestTheLineOfThePeerNamesOnlyVIPsThatItDeclares(t *testing.T) {
	for _, test := range []struct {
		added    string
		peerVIPs []string
		want     string
	}{
		{"10.0.0.10/32", []string{"10.0.0.1"}, "holds 10.0.0.1, in sync"},
		{"10.0.0.10/32", []string{"10.0.0.1", "10.0.0.10"}, "holds 10.0.0.1, 10.0.0.10, in sync"},
		{"10.0.0.10/32", nil, "holds 10.0.0.1, 10.0.0.10, in sync"},
		{"fe80::1/64", []string{"10.0.0.1"}, "holds 10.0.0.1, fe80::1, in sync"},
	} {
		s := asPair(machines("."), asBackup)
		s.VIPs[0].Addresses = append(s.VIPs[0].Addresses, vrrp.Address{Prefix: netip.MustParsePrefix(test.added)})
		s.Share.PeerVIPs = test.peerVIPs

		if got := viewOfAll(t, s).Summary.Pair[1].Note; got != test.want {
			t.Errorf("with %s here and %q there, got %q, want %q", test.added, test.peerVIPs, got, test.want)
		}
	}
}
