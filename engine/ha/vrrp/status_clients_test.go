package vrrp

import (
	"fmt"
	"net/netip"
	"testing"
)

func TestWhoHasTheClients(t *testing.T) {
	vip := func(name string, id uint8, prefix, state string) Status {
		return Status{Name: name, ID: id, State: state, Addresses: []Address{onEth0(prefix)}}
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
		// An fwmark service has the zero address.
		addr, _ := netip.ParseAddr(c.addr)

		got, isBackup := BackupOf(c.vips, addr)

		what := fmt.Sprintf("%s with %v", c.addr, c.vips)
		expect(t, what+": VIP", got.Name, c.want)
		expect(t, what+": is a backup", isBackup, c.want != "")
	}
}
