package vrrp

import (
	"net/netip"
	"testing"
)

func TestTheSourceAddressOfAdverts(t *testing.T) {
	eth0 := upLink("eth0", 2, "10.0.0.1/32", "fd00::2/64", "fe80::2/64", "10.0.0.2/24", "10.0.0.4/24")
	vips := map[netip.Addr]bool{host(1): true}
	withPeer := func(peer string) Spec { return Spec{Peers: []netip.Addr{netip.MustParseAddr(peer)}} }
	for _, tt := range []struct {
		name string
		spec Spec
		want string
	}{
		{"IPv4 multicast", Spec{}, "10.0.0.2"},
		{"listed as a peer", withPeer("10.0.0.4"), "10.0.0.4"},
		{"an IPv6 VIP", Spec{Addresses: []Address{onEth0("fd00::1/64")}}, "fe80::2"},
		{"an IPv6 group", Spec{Multicast: standardGroup6}, "fe80::2"},
		{"a global peer", withPeer("fd00::3"), "fd00::2"},
		{"a link-local peer", withPeer("fe80::3"), "fe80::2"},
	} {
		expect(t, tt.name, tt.spec.source(eth0, vips).String(), tt.want)
	}
}

func TestOnlyTheInterfaceOfTheAdvertsCanBeIgnored(t *testing.T) {
	for name, want := range map[string]string{"eth0": "", "eth1": "there is no interface eth0"} {
		spec := testSpec(3)
		spec.IgnoresLink = true
		spec.Interface = name

		expect(t, "trouble with adverts on "+name, spec.addressTrouble(links{}), want)
	}
}
