package summary

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/engine/ha/vrrp"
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
