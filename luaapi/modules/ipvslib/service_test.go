package ipvslib_test

import (
	"testing"

	"luavs/internal/testkit/luatest"
)

// IPVS accepts IPv4 masks that are not prefixes.
func TestANetmaskThatIsNoPrefix(t *testing.T) {
	b := luatest.New(t)
	got := b.Must(t, `
		local s = ipvs.service { addr = "10.0.0.1:80", persistence = 60, persistence_netmask = "255.0.255.0" }
		s:add()
		print(ipvs.find("10.0.0.1:80").persistence_netmask)
		s.persistence_netmask = 24
		print(s.persistence_netmask)
		s.persistence_netmask = 32
		print(s.persistence_netmask)`)
	if want := "255.0.255.0\n255.255.255.0\nnil"; got != want {
		t.Errorf("printed\n%s\nwant\n%s", got, want)
	}
	if want := "-A -t 10.0.0.1:80 -s wlc -p 60\n"; b.Memory.String() != want {
		t.Errorf("the kernel has\n%swant\n%s", b.Memory, want)
	}
}
