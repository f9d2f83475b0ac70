package rotation

import (
	"net/netip"
	"testing"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// A backup director that is also a real server must not balance again the packets that the master forwards to it. It
// therefore pins its own server, which means that this server gets all new connections. With NAT the problem does not
// arise, because the packets are no longer addressed to the VIP.
func TestABackupDirectorPinsOnlyALocalServerThatIsReachedWithoutNAT(t *testing.T) {
	var none netip.AddrPort
	local := ipvstest.RIP(2)
	remote := ipvstest.RIP(3)
	// Every director has this address, so the master cannot forward to this one through it.
	loopback := netip.MustParseAddrPort("127.0.0.1:80")
	thisHost := map[netip.Addr]bool{local.Addr(): true, loopback.Addr(): true}

	for _, tt := range []struct {
		name     string
		addr     netip.AddrPort
		forward  ipvs.ForwardMethod
		backupAt map[netip.Addr]bool
		wantPin  netip.AddrPort
	}{
		{name: "direct routing", addr: local, forward: ipvs.Direct, backupAt: thisHost, wantPin: local},
		{name: "a tunnel", addr: local, forward: ipvs.Tunnel, backupAt: thisHost, wantPin: local},
		{name: "NAT", addr: local, forward: ipvs.NAT, backupAt: thisHost, wantPin: none},
		{name: "a server on another host", addr: remote, forward: ipvs.Direct, backupAt: thisHost, wantPin: none},
		{name: "a loopback address", addr: loopback, forward: ipvs.Direct, backupAt: thisHost, wantPin: none},
		{name: "the director is master", addr: local, forward: ipvs.Direct, backupAt: nil, wantPin: none},
	} {
		t.Run(tt.name, func(t *testing.T) {
			configure := func(s *Service) {
				second := s.Servers[1].Declared()
				second.Destination = ipvs.Destination{Addr: tt.addr, Forward: tt.forward, Weight: 1}
				s.BackupAt = tt.backupAt
			}
			// The second server is down, and the policy selects only the first. Neither may prevent the pin, because
			// the master has already chosen the server.
			c := scene{servers: "1 2:down", decision: "1=1", with: options{configure}}

			r, view := c.run()
			explanation := c.explain(view, tt.addr)

			if r.Pin.Addr != tt.wantPin {
				t.Errorf("the pinned server is %v, want %v", r.Pin.Addr, tt.wantPin)
			}
			wantsExplanation := tt.wantPin != none
			if (explanation != "") != wantsExplanation {
				t.Errorf("got the explanation %q; want one: %v", explanation, wantsExplanation)
			}
		})
	}
}

// Sorting deletes the destinations from the kernel and adds them again. That would cost a suspect server, which has
// weight 0 only for a while, its position in the scheduler's hash table.
func TestSortingWaitsWhileAChangeIsPendingOrAServerIsSuspect(t *testing.T) {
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
