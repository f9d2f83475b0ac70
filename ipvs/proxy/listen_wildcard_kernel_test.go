//go:build kernel

package proxy

import (
	"net/netip"
	"testing"
	"time"

	"luavs/ipvs"
)

// The scheduler fo prefers the machine's own address, so the client reaches the other server only if the loop ends.
func TestKernelAWildcardListenerDoesNotLoopIntoItself(t *testing.T) {
	for _, tt := range []struct {
		name, vip, own string
		protocol       ipvs.Protocol
		persistence    time.Duration
	}{
		{"TCP", "0.0.0.0:7501", "10.77.0.9:7501", ipvs.TCP, 0},
		{"persistence", "0.0.0.0:7502", "10.77.0.9:7502", ipvs.TCP, time.Minute},
		{"IPv6", "[::]:7503", "[2001:db8:77::9]:7503", ipvs.TCP, 0},
		{"UDP", "0.0.0.0:7504", "10.77.0.9:7504", ipvs.UDP, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			own := netip.MustParseAddrPort(tt.own)
			addIP(t, own.Addr())
			key := ipvs.AddrKey(tt.protocol, netip.MustParseAddrPort(tt.vip))
			l := startLab(t, ipvs.Service{ServiceKey: key, Scheduler: "fo", Persistence: tt.persistence})
			l.set(ipvs.AddDestination, ipvs.Destination{Addr: own, Weight: 2})

			var got string
			if tt.protocol == ipvs.UDP {
				l.answerDatagrams("a")
				got = l.exchange(l.client(), "1")
			} else {
				l.serve(1, named("a1"))
				got = l.ask()
			}

			itself := l.proxy.Report(key).Itself
			if got != "a1" || itself != own {
				t.Errorf("got the response %q and the loop at %v, want a1 and %v", got, itself, own)
			}
		})
	}
}
