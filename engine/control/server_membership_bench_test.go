package control

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
)

// BenchmarkLargeListChanges measures the loop's work when a source replaces one of the 5,000 servers that it lists.
func BenchmarkLargeListChanges(b *testing.B) {
	const servers = 5000
	pod := func(n int) model.DynamicServer {
		ip := netip.AddrFrom4([4]byte{10, 1 + byte(n>>16), byte(n >> 8), byte(n)})
		return model.DynamicServer{
			Addr:   netip.AddrPortFrom(ip, 80),
			Name:   fmt.Sprint("web-", n),
			Weight: 1,
			Tags:   `{"node":"worker-1","zone":"a"}`,
		}
	}
	listing := model.Listing{Members: make([]model.DynamicServer, servers)}
	for i := range listing.Members {
		listing.Members[i] = pod(i)
	}
	l := idleLoop(b.Context())
	l.activate(listingFarm(1, tcpCheck(0)))
	l.runCycle()
	s := l.serviceAt(0)

	// applyListing delivers the listing, and lets its new servers pass their first check.
	applyListing := func() {
		s.listed.Sources()[0].Receive(listing, nil, time.Now())
		l.runCycle()
		for _, srv := range s.roster.Listed() {
			if !srv.Answered() {
				l.monitors.Report(srv.Checks()[0], check.Result{Outcome: check.Pass}, time.Now())
			}
		}
		l.runCycle()
	}
	applyListing()

	b.ReportAllocs()
	for n := servers; b.Loop(); n++ {
		listing.Members[n%servers] = pod(n)
		applyListing()
	}

	if len(s.members) != servers {
		b.Fatalf("%d servers are in rotation, want %d", len(s.members), servers)
	}
}

// BenchmarkListings measures the loop's work when the sources of 2,000 services all replace their only server.
func BenchmarkListings(b *testing.B) {
	const services = 2000
	l := idleLoop(b.Context())
	l.activate(listingFarm(services, tcpCheck(0)))
	l.runCycle()

	for n := 0; b.Loop(); n++ {
		for i := range services {
			l.listOnly(l.serviceAt(i), ipvstest.RIP(i+n%2+1))

			// A running loop handles at most maxBatch messages between two cycles.
			if i%maxBatch == 0 {
				l.runCycle()
			}
		}
		l.runCycle()
	}
}
