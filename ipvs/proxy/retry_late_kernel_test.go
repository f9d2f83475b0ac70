//go:build kernel

package proxy

import (
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// A healthy server must get each client of its share exactly once, however far away it is.
func TestKernelDistantServersKeepTheirClients(t *testing.T) {
	const clients = 20
	l := newLab(t, "rr", "127.0.0.1:80")
	var near, distant atomic.Int32
	l.serve(1, counting(&near))
	becomeRouter(t)
	ipvstest.Command(t, "tc", "qdisc", "add", "dev", "eth0", "root", "netem", "delay", "300ms")
	ln, err := net.Listen("tcp", neighbour+":80")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	go serveEach(ln, counting(&distant))
	l.set(ipvs.AddDestination, ipvs.Destination{Addr: netip.MustParseAddrPort(ln.Addr().String()), Weight: 1})

	// The first round meets a server without a previous handshake.
	for round := int32(1); round <= 3; round++ {
		var visits sync.WaitGroup
		for range clients {
			visits.Go(func() {
				if got := l.ask(); got != "served" {
					t.Errorf("round %d: got %q", round, got)
				}
			})
		}
		visits.Wait()

		if want := round * clients / 2; near.Load() != want || distant.Load() != want {
			t.Fatalf("round %d: got %d near and %d distant connections, want %d each", round, near.Load(), distant.Load(), want)
		}
	}
}

func counting(connections *atomic.Int32) func(net.Conn) {
	return func(c net.Conn) {
		connections.Add(1)
		named("served")(c)
	}
}
