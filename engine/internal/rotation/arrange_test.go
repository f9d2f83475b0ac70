package rotation

import (
	"net/netip"
	"testing"

	"luavs/engine/tabletest"
	"luavs/ipvs"
)

func TestABackupDirectorPinsOnlyItsOwnServerThatKeepsTheVIP(t *testing.T) {
	local := tabletest.RIP(2)
	loopback := netip.MustParseAddrPort("127.0.0.1:80")
	thisHost := map[netip.Addr]bool{local.Addr(): true, loopback.Addr(): true}

	for _, tt := range []struct {
		name     string
		addr     netip.AddrPort
		forward  ipvs.ForwardMethod
		backupAt map[netip.Addr]bool
		want     bool
	}{
		{"direct routing", local, ipvs.Direct, thisHost, true},
		{"a tunnel", local, ipvs.Tunnel, thisHost, true},
		{"NAT", local, ipvs.NAT, thisHost, false},
		{"a server on another host", tabletest.RIP(3), ipvs.Direct, thisHost, false},
		{"a loopback address", loopback, ipvs.Direct, thisHost, false},
		{"the director is master", local, ipvs.Direct, nil, false},
	} {
		configure := func(s *Service) {
			s.Servers[1].Declared().Destination = ipvs.Destination{Addr: tt.addr, Forward: tt.forward, Weight: 1}
			s.BackupAt = tt.backupAt
		}
		c := scene{servers: "1 2:down", decision: "1=1", with: options{configure}}

		r, view := c.run()

		if got := r.Pin.Addr == tt.addr; got != tt.want {
			t.Errorf("%s: the server is pinned: %v, want %v", tt.name, got, tt.want)
		}
		if got := c.explain(view, tt.addr) != ""; got != tt.want {
			t.Errorf("%s: there is an explanation: %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestSortingWaitsUntilTheEntryIsAsDesired(t *testing.T) {
	rejected := func(s *Service) { s.Rejected = true }
	for _, tt := range []struct {
		name  string
		scene scene
		want  bool
	}{
		{"nothing is pending", scene{servers: "1"}, true},
		{"a server is suspect", scene{servers: "1:suspect"}, false},
		{"the kernel has rejected a change", scene{with: options{rejected}}, false},
		{"the service is being deleted", scene{with: options{leaving}}, false},
	} {
		r, _ := tt.scene.run()

		if r.MaySort != tt.want {
			t.Errorf("%s: MaySort is %v, want %v", tt.name, r.MaySort, tt.want)
		}
	}
}
