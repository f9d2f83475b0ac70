package vrrp

import (
	"net/netip"
	"testing"
)

func TestWhichSpecsConflict(t *testing.T) {
	ours := Spec{Name: "web", ID: 1, Interface: "eth0", Sync: "eth1"}
	ours.Addresses = []Address{onEth0("10.0.0.1/32"), onEth0("fe80::1/64")}
	withAddress := func(prefix, name string) Spec {
		return Spec{Addresses: []Address{{Prefix: netip.MustParsePrefix(prefix), Interface: name}}}
	}
	for _, tt := range []struct {
		name  string
		other Spec
		want  string
	}{
		{"another address", withAddress("10.0.0.2/32", "eth0"), ""},
		{"the address elsewhere", withAddress("10.0.0.1/24", "eth1"), "one of its addresses"},
		{"the link-local address", withAddress("fe80::1/64", "eth0"), "one of its addresses"},
		{"the link-local address elsewhere", withAddress("fe80::1/64", "eth1"), ""},
		{"the name", Spec{Name: "web", Policy: "b.lua"}, "vrrp web: announce web of b.lua has the same name"},
		{"the ID", Spec{ID: 1, Interface: "eth0"}, "the same interface and id"},
		{"the ID elsewhere", Spec{ID: 1, Interface: "eth1"}, ""},
		{"the ID over IPv6", Spec{ID: 1, Interface: "eth0", Multicast: standardGroup6}, ""},
		{"another ID", Spec{ID: 2, Interface: "eth0"}, ""},
		{"sync", Spec{Sync: "eth2"}, "sync too"},
	} {
		got := ""
		if err := ours.Conflict([]Spec{tt.other}); err != nil {
			got = err.Error()
		}

		expectText(t, tt.name, got, tt.want)
	}
}
