package leadership

import (
	"net/netip"
	"testing"

	"luavs/engine/ha/vrrp"
)

func TestWhichElectionDecides(t *testing.T) {
	with := func(prefix string) []vrrp.Address { return []vrrp.Address{{Prefix: netip.MustParsePrefix(prefix)}} }
	a := vrrp.Status{Name: "a", ID: 1, Addresses: with("10.0.0.1/24")}
	b := vrrp.Status{Name: "b", ID: 2, Addresses: with("10.0.0.2/24")}
	floating := vrrp.Status{Name: "floating", ID: 3}
	announced := vrrp.Status{Name: "announced", Addresses: with("10.0.0.3/32")}
	const none = "no election"

	tests := []struct {
		vips       []vrrp.Status
		addr, want string
	}{
		{nil, "10.0.0.1", none},
		{[]vrrp.Status{a, b, floating}, "10.0.0.2", "b"},
		{[]vrrp.Status{a, b}, "10.0.0.4", none},
		{[]vrrp.Status{a, floating}, "10.0.0.4", "floating"},
		{[]vrrp.Status{announced, a, b}, "fwmark", "a"},
		{[]vrrp.Status{announced, a, b}, "0.0.0.0", "a"},
		{[]vrrp.Status{a, b}, "::", "a"},
		{[]vrrp.Status{announced, floating}, "10.0.0.3", none},
	}
	for _, test := range tests {
		// The word fwmark does not parse, which gives the zero address that such a service has.
		addr, _ := netip.ParseAddr(test.addr)

		vip, isElected := electionOf(test.vips, addr)

		got := none
		if isElected {
			got = vip.Name
		}
		if got != test.want {
			t.Errorf("%s with %v: got %q, want %q", test.addr, test.vips, got, test.want)
		}
	}
}
