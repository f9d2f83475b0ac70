package connect

import (
	"net/netip"
	"testing"
)

func TestOnlyAVersion1HeaderHasTheAddresses(t *testing.T) {
	from, to := netip.MustParseAddrPort("192.0.2.1:5"), netip.MustParseAddrPort("192.0.2.2:80")
	tests := []struct {
		version  ProxyProtocol
		from, to netip.AddrPort
		want     string
	}{
		{ProxyV1, from, to, "PROXY TCP4 192.0.2.1 192.0.2.2 5 80\r\n"},
		{ProxyV1, from, netip.AddrPort{}, "PROXY UNKNOWN\r\n"},
		{ProxyV2, from, to, ProxyV2.Header()},
	}
	for _, tt := range tests {
		if got := tt.version.HeaderFor(tt.from, tt.to); got != tt.want {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}

func TestOnlyKnownVersionsOfTheHeaderAreValid(t *testing.T) {
	for version, want := range map[ProxyProtocol]bool{"": true, ProxyV1: true, ProxyV2: true, "v3": false} {
		if isValid := version.Mistake() == nil; isValid != want {
			t.Errorf("%q: valid = %v, want %v", version, isValid, want)
		}
	}
}
