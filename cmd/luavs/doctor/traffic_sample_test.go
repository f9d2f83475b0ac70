package doctor

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"luavs/ipvs"
)

func TestAClientIsServedIfItsLastHandshakeCompleted(t *testing.T) {
	vip := netip.MustParseAddrPort("10.0.0.1:80")
	at := func(second int64, halfOpen bool) attempt {
		return attempt{client: client, virtual: vip, halfOpen: halfOpen, lastPacket: time.Unix(second, 0)}
	}
	const completed, stalled = false, true
	for _, tt := range []struct {
		name     string
		attempts []attempt
		want     bool
	}{
		{"it has recovered", []attempt{at(3, completed), at(2, stalled), at(1, completed)}, true},
		{"it has failed since", []attempt{at(3, stalled), at(2, completed), at(1, stalled)}, false},
		{"another client", []attempt{{client: router, virtual: vip, lastPacket: time.Unix(1, 0)}}, false},
		{"another VIP", []attempt{{client: client, lastPacket: time.Unix(1, 0)}}, false},
	} {
		s := Sample{attempts: map[netip.Addr][]attempt{{}: tt.attempts}}

		if got := s.hasServed(client, vip.Addr()); got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestEachWaitingClientIsListedOnce(t *testing.T) {
	vip := netip.MustParseAddrPort("10.0.0.1:80")
	waiting := attempt{client: client, virtual: vip, halfOpen: true}
	served := attempt{client: router, virtual: vip}
	s := Sample{attempts: map[netip.Addr][]attempt{{}: {waiting, served, waiting}}}

	got := s.waitingClients()[ipvs.AddrKey(ipvs.TCP, vip)]

	if !slices.Equal(got, []netip.Addr{client}) {
		t.Errorf("got %v, want only %v", got, client)
	}
}
