package readiness

import (
	"net/netip"
	"testing"

	"luavs/engine/ha/vrrp"
	"luavs/ipvs"
)

func TestAFirewallMarkMayUseAnAnnounce(t *testing.T) {
	announce := vrrp.Spec{Addresses: []vrrp.Address{{Prefix: netip.MustParsePrefix("10.0.0.1/32"), Interface: "lo"}}}
	usesIt := userTest([]vrrp.Spec{announce})
	if !usesIt(ipvs.ServiceKey{Family: ipvs.INET, FWMark: 7}) {
		t.Error("the announce counts as unused")
	}
}
