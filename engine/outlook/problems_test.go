package outlook

import (
	"net/netip"
	"testing"

	"luavs/engine/model"
	"luavs/engine/share"
	"luavs/engine/status"
	"luavs/engine/vrrp"
)

func TestAPeerThatRunsWithoutShareIsAProblem(t *testing.T) {
	peer := netip.MustParseAddrPort("10.0.0.3:8849")
	for name, c := range map[string]struct {
		state     share.PeerState
		vip       vrrp.Status
		isProblem bool
	}{
		"stopped":                  {share.PeerStopped, vrrp.Status{Peer: peer.Addr()}, false},
		"stopped, but a backup":    {share.PeerStopped, vrrp.Status{Heard: []netip.Addr{peer.Addr()}}, true},
		"stopped, but the master":  {share.PeerStopped, vrrp.Status{Master: peer.Addr()}, true},
		"stopped, beside a third":  {share.PeerStopped, vrrp.Status{Master: peer.Addr().Next()}, false},
		"sharing, and also master": {share.PeerAgrees, vrrp.Status{Master: peer.Addr()}, false},
	} {
		got := DirectorProblems(status.Status{
			Policies: []status.PolicyStatus{{}}, VIPs: []vrrp.Status{c.vip},
			Share: &share.Status{Peers: []share.Peer{{Address: peer, State: c.state}}},
		})
		isReported := len(got) == 1 && got[0].Name == model.ProblemPeerUnreachable
		if isReported != c.isProblem {
			t.Errorf("%s: the problems are %+v", name, got)
		}
	}
}
