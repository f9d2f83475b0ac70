package phrase

import (
	"net/netip"
	"testing"

	"luavs/engine/ha/cluster"
)

func TestAPeerIsShownWithoutTheDefaultPort(t *testing.T) {
	addr := netip.MustParseAddr("10.0.0.3")
	tests := map[string]cluster.Peer{
		"lb2 at 10.0.0.3": {Name: "lb2", Address: netip.AddrPortFrom(addr, cluster.DefaultPeerPort)},
		"10.0.0.3:99":     {Address: netip.AddrPortFrom(addr, 99)},
	}
	for want, peer := range tests {
		if got := PeerTitle(peer); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
