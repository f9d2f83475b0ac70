package doctor

import (
	"encoding/json"
	"net/netip"
	"os"
	"slices"
	"testing"

	"luavs/engine/status"
)

// The file has the form in which that version saves its precedents. Never change it; add another.
func TestThePrecedentsOfAnEarlierVersionKeepTheirMeaning(t *testing.T) {
	text, err := os.ReadFile("testdata/precedents-0.6.0.json")
	if err != nil {
		t.Fatal(err)
	}
	var saved []status.Precedent
	if err := json.Unmarshal(text, &saved); err != nil {
		t.Fatal(err)
	}
	s := newScene()
	s.useMark()

	s.site.Past = NewMemory(saved).Past()

	for _, n := range []need{needOfVIP(s.vip), needOfMark(s.service.ServiceKey), needOfRoute(s.server)} {
		if got := s.site.Past.confidenceOf(n); got != Lost {
			t.Errorf("the absence of %v is %s, want %s", n, got, Lost)
		}
	}
	if got := s.site.vipsOf(*s.service); !slices.Equal(got, []netip.Addr{s.vip}) {
		t.Errorf("the mark has the VIPs %v, want %v", got, s.vip)
	}
	if got := s.site.Past[needOfVIP(netip.MustParseAddr("fd00::1"))]; !got.Needless {
		t.Errorf("got %+v, want a needless VIP", got)
	}
}
