package engine

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine/model"
)

// BenchmarkLargeListChanges measures what the loop does for a list of 5,000 tagged servers in which one is replaced.
func BenchmarkLargeListChanges(b *testing.B) {
	const servers = 5000
	pod := func(n int) model.Member {
		ip := netip.AddrFrom4([4]byte{10, 1 + byte(n>>16), byte(n >> 8), byte(n)})
		return model.Member{
			Addr:   netip.AddrPortFrom(ip, 80),
			Name:   fmt.Sprint("web-", n),
			Weight: 1,
			Tags:   `{"node":"worker-1","zone":"a"}`,
		}
	}
	listing := model.Listing{Members: make([]model.Member, servers)}
	for i := range listing.Members {
		listing.Members[i] = pod(i)
	}
	l := idleLoop(b.Context())
	l.activate(listingFarm(1, tcpCheck(0)))
	l.runCycle()
	s := l.services.declared[l.services.sequence[0]]
	follow := func() {
		s.listed.Sources()[0].Receive(listing, nil, time.Now())
		l.runCycle()
		for _, srv := range s.servers {
			if !srv.Answered() {
				l.monitors.Report(srv.Checks()[0], checks.Result{Outcome: checks.Pass}, time.Now())
			}
		}
		l.runCycle()
	}
	follow()
	b.ReportAllocs()
	for n := servers; b.Loop(); n++ {
		listing.Members[n%servers] = pod(n)
		follow()
	}
	if len(s.members) != servers {
		b.Fatalf("%d servers are in rotation, want %d", len(s.members), servers)
	}
}
