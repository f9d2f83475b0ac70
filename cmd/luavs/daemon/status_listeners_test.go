package daemon

import (
	"net/netip"
	"strings"
	"testing"

	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
)

func TestALocalServerInRotationGetsAHintIfNothingListensAtTheVIP(t *testing.T) {
	const noListener = "no program listens at 10.0.0.1:80, where the packets for 127.0.0.1:80 arrive; " +
		"make the application listen on all addresses"
	key := ipvs.ServiceKey{Protocol: ipvs.TCP, Addr: netip.MustParseAddrPort("10.0.0.1:80")}
	loopback := netip.MustParseAddrPort("127.0.0.1:80")
	local := ipvs.Destination{Addr: loopback, Forward: ipvs.Local, Weight: 1}
	unused := ipvs.Destination{Addr: loopback, Forward: ipvs.Local}
	remote := ipvs.Destination{Addr: netip.MustParseAddrPort("192.168.0.1:80"), Forward: ipvs.NAT, Weight: 1}

	for _, tt := range []struct {
		name         string
		member       ipvs.Destination
		before, want string
	}{
		{name: "local", member: local, want: noListener},
		{name: "local with another hint", member: local, before: "another", want: "another; " + noListener},
		{name: "weight 0", member: unused},
		{name: "remote", member: remote},
	} {
		s := status.OfService(&model.ServiceView{
			Spec:    ipvs.Service{ServiceKey: key},
			Members: []ipvs.Destination{tt.member},
			Hint:    tt.before,
		})

		addListenerHints(&s, hostcheck.Sockets{ipvs.TCP: func() hostcheck.Listeners { return hostcheck.Listeners{loopback: true} }})

		if s.Hint != tt.want {
			t.Errorf("%s: got the hint %q, want %q", tt.name, s.Hint, tt.want)
		}
	}
}

func TestAWildcardOfTheOtherFamilyGetsAHint(t *testing.T) {
	for _, tt := range []struct{ vip, servedAt, want string }{
		{"[2001:db8::1]:80", "0.0.0.0:80", "the proxy gets no IPv6 clients"},
		{"10.0.0.1:80", "[::]:80", "the proxy gets no IPv4 clients"},
		{"10.0.0.1:80", "0.0.0.0:80", ""},
		{"[::]:80", "[::]:80", ""},
		{"[2001:db8::1]:80", "127.0.0.1:80", ""},
		{"10.0.0.1:80", "", ""},
	} {
		key := ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort(tt.vip))
		s := status.OfService(&model.ServiceView{Spec: ipvs.Service{ServiceKey: key}})
		s.ServedAt = tt.servedAt

		got, _, _ := strings.Cut(otherFamilyHint(&s), ",")

		if got != tt.want {
			t.Errorf("%s at %s: got the hint %q, want %q", tt.vip, tt.servedAt, got, tt.want)
		}
	}
}
