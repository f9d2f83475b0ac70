package summary

import (
	"maps"
	"net/netip"
	"strings"
	"testing"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

func TestWhichAddressesHaveTheNameOfAPeer(t *testing.T) {
	front, third := netip.MustParseAddr("172.16.0.3"), netip.MustParseAddr("172.16.0.4")
	byShare := model.PeerNames{peerAddr.String(): "lb2"}
	byBoth := model.PeerNames{peerAddr.String(): "lb2", front.String(): "lb2"}
	for name, tt := range map[string]struct {
		change   func(*vrrp.Status, *cluster.Peer)
		declares string
		want     model.PeerNames
	}{
		"one network":               {asBackup, "10.0.0.1", byShare},
		"VRRP on another network":   {func(v *vrrp.Status, _ *cluster.Peer) { v.Peer = front }, "10.0.0.1", byBoth},
		"a vrrp with someone else":  {func(v *vrrp.Status, _ *cluster.Peer) { v.Peer = front }, "10.0.0.9", byShare},
		"a vrrp of three directors": {func(v *vrrp.Status, _ *cluster.Peer) { v.Peer, v.Master = front, third }, "10.0.0.1", byShare},
		"a peer that is not heard":  {func(_ *vrrp.Status, p *cluster.Peer) { p.Name = "" }, "10.0.0.1", nil},
		"a peer of the same name":   {func(_ *vrrp.Status, p *cluster.Peer) { p.Name = "lb1" }, "10.0.0.1", nil},
	} {
		s := asPair(status.Status{}, tt.change)
		s.Share.VIPReports = []cluster.VIPReport{{IsCurrent: true, States: map[string]cluster.VIPState{tt.declares: cluster.VIPHeld}}}

		if got := assess.PeerNamesOf(s); !maps.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

func TestAViewNamesALostPeerExceptInTheVerdictForScripts(t *testing.T) {
	reason := "no advertisement from " + peerAddr.String() + " for 3s"
	s := asPair(machines("."), losePeer)
	s.VIPs[0].Reason = reason
	failover := history.Entry{Kind: history.Master, Reason: reason, Count: 1, Subjects: []history.Subject{{Name: "vrrp site"}}}

	v, err := Look(status.StreamOf(s), []history.Entry{failover}, Query{Limit: 10, NamesPeers: true})

	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{v.Summary.VIPs[0], v.Summary.Open[0].Text, v.Summary.Open[0].Evidence, v.Events[0].What, v.Recent[0].Text} {
		if !strings.Contains(text, " lb2") || strings.Contains(text, peerAddr.String()) {
			t.Errorf("got %q, want lb2 in place of its address", text)
		}
	}
	if !strings.Contains(v.Summary.Text, peerAddr.String()) {
		t.Errorf("got the verdict %q, want the address in it", v.Summary.Text)
	}
}
