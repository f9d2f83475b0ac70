package vrrp

import (
	"net/netip"
	"testing"
)

func TestWhoHasTheClients(t *testing.T) {
	vip := func(name string, id uint8, prefix, state string) Status {
		return Status{Name: name, ID: id, State: state, Addresses: []Address{{Prefix: netip.MustParsePrefix(prefix)}}}
	}
	master, backup := vip("a", 1, "10.0.0.1/24", Master), vip("b", 2, "10.0.0.2/24", Backup)
	withdrawn := vip("c", 0, "10.0.0.3/32", Backup)
	for _, c := range []struct {
		vips       []Status
		addr, want string
	}{
		{nil, "10.0.0.1", ""},
		{[]Status{master, backup}, "10.0.0.1", ""},
		{[]Status{master, backup}, "10.0.0.2", "b"},
		{[]Status{master, backup}, "fwmark", ""},
		{[]Status{backup}, "fwmark", "b"},
		{[]Status{withdrawn}, "10.0.0.3", "c"},
		{[]Status{withdrawn}, "10.0.0.4", ""},
	} {
		addr, _ := netip.ParseAddr(c.addr) // an fwmark has the zero address
		if got, isBackup := BackupOf(c.vips, addr); got.Name != c.want || isBackup != (c.want != "") {
			t.Errorf("%s with %v: got %q, want %q", c.addr, c.vips, got.Name, c.want)
		}
	}
}

func TestWhichElectionDecides(t *testing.T) {
	with := func(prefix string) []Address { return []Address{{Prefix: netip.MustParsePrefix(prefix)}} }
	announced, floating := Status{Name: "announced", Addresses: with("10.0.0.3/32")}, Status{Name: "floating", ID: 3}
	a, b := Status{Name: "a", ID: 1, Addresses: with("10.0.0.1/24")}, Status{Name: "b", ID: 2, Addresses: with("10.0.0.2/24")}
	for _, c := range []struct {
		vips       []Status
		addr, want string
	}{
		{nil, "10.0.0.1", ""},
		{[]Status{a, b, floating}, "10.0.0.2", "b"},
		{[]Status{a, b}, "10.0.0.4", ""},
		{[]Status{a, floating}, "10.0.0.4", "floating"},
		{[]Status{announced, a, b}, "fwmark", "a"},
		{[]Status{announced, floating}, "10.0.0.3", ""},
	} {
		addr, _ := netip.ParseAddr(c.addr) // an fwmark has the zero address
		if got, isElected := ElectionOf(c.vips, addr); isElected != (c.want != "") || isElected && got.Name != c.want {
			t.Errorf("%s with %v: got %q and %v, want %q", c.addr, c.vips, got.Name, isElected, c.want)
		}
	}
}
