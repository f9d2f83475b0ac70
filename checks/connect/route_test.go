package connect

import (
	"net/netip"
	"strings"
	"testing"
)

func TestWhichAddressesARouteCanLeadTo(t *testing.T) {
	fromIPv4 := Route{Source: netip.MustParseAddr("192.0.2.1")}
	tests := []struct {
		route Route
		to    string
		want  bool
	}{
		{Route{}, "192.0.2.2:80", true},
		{Route{}, "[2001:db8::1]:80", true},
		{fromIPv4, "192.0.2.2:80", true},
		{fromIPv4, "[2001:db8::1]:80", false},
		{Route{}, "[fe80::1]:80", false},
		{Route{}, "[fe80::1%eth0]:80", true},
		{Route{Interface: "eth0"}, "[fe80::1]:80", true},
	}
	for _, tt := range tests {
		err := tt.route.FamilyFault(netip.MustParseAddrPort(tt.to))
		if isPossible := err == nil; isPossible != tt.want {
			t.Errorf("%+v to %s: got %v, want possible = %v", tt.route, tt.to, err, tt.want)
		}
	}
}

func TestTheNameOfAnInterfaceHasAtMost15Bytes(t *testing.T) {
	for size, want := range map[int]bool{15: true, 16: false} {
		route := Route{Interface: strings.Repeat("x", size)}
		if isValid := route.Mistakes() == nil; isValid != want {
			t.Errorf("%d bytes: valid = %v, want %v", size, isValid, want)
		}
	}
}

func TestARouteWithoutOptionsLeavesTheSocketAlone(t *testing.T) {
	const noSocket = -1
	err := Route{}.SetOptions(noSocket)
	if err != nil {
		t.Errorf("got %v, want no attempt to set an option", err)
	}
}

func TestANumericZoneIsItsOwnIndex(t *testing.T) {
	for zone, want := range map[string]uint32{"": 0, "7": 7} {
		if got, err := ZoneIndex(zone); err != nil || got != want {
			t.Errorf("%q: got %d, %v, want %d", zone, got, err, want)
		}
	}
}
