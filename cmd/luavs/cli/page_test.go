package cli

import (
	"net/netip"
	"strings"
	"testing"

	"luavs/engine/model/history"
	"luavs/engine/status"
)

func TestATerminalNamesAPeerAndAPipeKeepsItsAddress(t *testing.T) {
	s := smallPair(func(*status.ServiceStatus) {})
	vip := &s.VIPs[0]
	vip.Reason, vip.Peer, vip.LostPeer = "no advertisement from 10.0.0.3 for 3s", netip.Addr{}, vip.Peer
	failover := history.Entry{Kind: history.Master, Reason: vip.Reason, Count: 1, Subjects: []history.Subject{{Name: "vrrp site"}}}

	for columns, peer := range map[int]string{200: "lb2", 0: "10.0.0.3"} {
		w := &page{columns: columns, showsDetails: true}
		w.learnNames(viewOf(s).Summary)
		var events strings.Builder

		got := statusOn(w, s)
		w.out = &events
		printEntry(w, "", failover)

		got += events.String()
		for _, want := range []string{"master for 60s: no advertisement from ", "PROBLEM lost contact with ", "is master: no advertisement from "} {
			if !strings.Contains(got, want+peer) {
				t.Errorf("%d columns: want %q in\n%s", columns, want+peer, got)
			}
		}
	}
}
