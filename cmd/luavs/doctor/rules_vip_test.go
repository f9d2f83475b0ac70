package doctor

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
)

func TestBesideAVRRPAMissingVIPBelongsInItsAddresses(t *testing.T) {
	besideVRRP := func(s *scene) {
		other := netip.MustParseAddr("10.0.0.9")
		s.site.Floating, s.site.Elected = map[netip.Addr]bool{other: true}, map[netip.Addr]bool{other: true}
	}
	proxied := func(s *scene) { s.site.Proxied, s.site.Services = s.site.Services, nil }
	tests := map[string]struct {
		changes []change
		want    bool
	}{
		"under IPVS":               {[]change{(*scene).loseVIP, besideVRRP}, true},
		"under the proxy":          {[]change{(*scene).loseVIP, besideVRRP, proxied}, true},
		"without a vrrp":           {[]change{(*scene).loseVIP}, false},
		"the proxy's own address":  {[]change{besideVRRP, proxied}, false},
		"on the backup of a proxy": {[]change{(*scene).loseVIP, vrrpBackup, proxied}, false},
	}
	advisesAddresses := func(f Finding) bool {
		return f.Name == VIPMissing && f.Fix == nil && strings.Contains(f.Advice, "10.0.0.1 to the addresses of a vrrp")
	}
	for name, test := range tests {
		s := newScene()
		for _, change := range test.changes {
			change(s)
		}
		if got := Examine(s.site, s.Facts); slices.ContainsFunc(got, advisesAddresses) != test.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
