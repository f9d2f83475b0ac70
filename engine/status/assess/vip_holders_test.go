package assess

import (
	"net/netip"
	"testing"

	"luavs/engine/ha/vrrp"
)

func TestWhichVRRPBringsTheClientsOfAnAddress(t *testing.T) {
	vip := func(id uint8, prefix, link string) vrrp.Status {
		return vrrp.Status{ID: id, Addresses: []vrrp.Address{{Prefix: netip.MustParsePrefix(prefix), Interface: link}}}
	}
	pair, anycast := vip(51, "10.0.0.1/24", "eth0"), vip(0, "10.0.1.0/24", "lo")
	simulated := pair
	simulated.Simulated = true
	tests := map[string]struct {
		vips      []vrrp.Status
		addr      string
		want      string
		isOmitted bool
	}{
		"its address":              {[]vrrp.Status{pair}, "10.0.0.1", "10.0.0.1", false},
		"another in its subnet":    {[]vrrp.Status{pair}, "10.0.0.2", "", true},
		"a wildcard":               {[]vrrp.Status{pair}, "0.0.0.0", "10.0.0.1", false},
		"a firewall mark":          {[]vrrp.Status{pair}, "", "10.0.0.1", false},
		"a cloud's floating IP":    {[]vrrp.Status{{ID: 51}}, "203.0.113.1", "id 51", false},
		"in an announced prefix":   {[]vrrp.Status{pair, anycast}, "10.0.1.7", "", false},
		"a director without vrrps": {[]vrrp.Status{anycast}, "10.0.0.2", "", false},
		"a simulated vrrp":         {[]vrrp.Status{simulated}, "10.0.0.1", "", false},
	}
	for name, test := range tests {
		addr, _ := netip.ParseAddr(test.addr)
		c := VIPHoldersOf(test.vips)
		if c.VIPOf(addr) != test.want || c.Omits(addr) != test.isOmitted {
			t.Errorf("%s: got %q and omitted %t, want %q and %t", name, c.VIPOf(addr), c.Omits(addr), test.want, test.isOmitted)
		}
	}
}
