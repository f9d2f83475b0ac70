package daemon

import (
	"net/netip"
	"strings"
	"testing"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/ipvs"
)

func TestTheStatusAdvisesAddressesForAVIPThatNobodyHolds(t *testing.T) {
	pair := status.Status{VIPs: []vrrp.Status{{ID: 51, Addresses: []vrrp.Address{{Prefix: netip.MustParsePrefix("10.0.0.1/24")}}}}}
	silenced, diagnosed := pair, pair
	silenced.Silenced = []status.FindingName{doctor.VIPMissing}
	diagnosed.Findings = []status.Finding{{Name: doctor.VIPMissing, Services: []string{"db"}}}
	own := func() map[netip.Addr]bool { return map[netip.Addr]bool{netip.MustParseAddr("10.0.0.2"): true} }
	tests := map[string]struct {
		omitted omittedVIPs
		addr    string
		silence problem.Silence
		want    bool
	}{
		"forgotten":                {omittedVIPsOfProxy(pair, own), "10.0.0.10:80", nil, true},
		"in the vrrp":              {omittedVIPsOfProxy(pair, own), "10.0.0.1:80", nil, false},
		"the director's own":       {omittedVIPsOfProxy(pair, own), "10.0.0.2:80", nil, false},
		"on the loopback":          {omittedVIPsOfProxy(pair, own), "127.0.0.9:80", nil, false},
		"without a vrrp":           {omittedVIPsOfProxy(status.Status{}, own), "10.0.0.10:80", nil, false},
		"silenced by the flag":     {omittedVIPsOfProxy(silenced, own), "10.0.0.10:80", nil, false},
		"silenced by the field":    {omittedVIPsOfProxy(pair, own), "10.0.0.10:80", problem.Silence{"vip-missing"}, false},
		"missing under IPVS":       {omittedVIPsOfIPVS(diagnosed), "10.0.0.10:80", nil, true},
		"delivered in another way": {omittedVIPsOfIPVS(pair), "10.0.0.10:80", nil, false},
	}
	for name, test := range tests {
		s := status.ServiceStatus{Name: "db", Silence: test.silence, View: &model.ServiceView{}}
		s.View.Spec.ServiceKey = ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort(test.addr))
		if got := test.omitted.hint(&s); strings.Contains(got, "addresses of a vrrp") != test.want {
			t.Errorf("%s: got the hint %q", name, got)
		}
	}
}
