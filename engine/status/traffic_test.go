package status

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
)

func TestRecentConnections(t *testing.T) {
	server := ipvs.Destination{Addr: netip.MustParseAddrPort("192.168.0.1:80"), Weight: 1}
	var h Recorder
	now := time.Unix(0, 0)
	for _, step := range []struct {
		name  string
		after time.Duration
		stats ipvs.Stats
		want  uint64
	}{
		{"a new daemon begins with the kernel's rate", 0, ipvs.Stats{Connections: 5000, ConnectionRate: 3}, 60},
		{"new connections add up", 0, ipvs.Stats{Connections: 5040}, 100},
		{"they fade", recentSpan, ipvs.Stats{Connections: 5040}, 37},
		{"and are forgotten", 2 * time.Minute, ipvs.Stats{Connections: 5040}, 0},
		{"the counters were zeroed", time.Second, ipvs.Stats{Connections: 2, ConnectionRate: 1}, 2},
		{"and again, with a rate that rounds to zero", time.Second, ipvs.Stats{Connections: 1}, 1},
	} {
		now = now.Add(step.after)
		h.Observe(&ipvs.Entry{Stats: step.stats, Destinations: []ipvs.DestinationEntry{{Destination: server, Stats: step.stats}}}, now)

		r := Reading{View: &model.ServiceView{Members: []ipvs.Destination{server}}}
		h.AddTo(&r)
		s := r.Status()

		expect(t, step.name, []uint64{s.RecentConnections, s.Members[0].RecentConnections}, []uint64{step.want, step.want})
	}
}

// The kernel rounds its rates, so a few connections show in the rate of the service and in that of no server. If they
// were estimated from those rates, they would seem to avoid the failed servers.
func TestFirstConnectionsOfAnIdleServiceAreCounted(t *testing.T) {
	server := ipvs.Destination{Addr: netip.MustParseAddrPort("192.168.0.1:80"), Weight: 1}
	var h Recorder
	now := time.Unix(0, 0)
	h.Observe(&ipvs.Entry{Destinations: []ipvs.DestinationEntry{{Destination: server}}}, now)

	h.Observe(&ipvs.Entry{
		Stats:        ipvs.Stats{Connections: 24, ConnectionRate: 1},
		Destinations: []ipvs.DestinationEntry{{Destination: server, Stats: ipvs.Stats{Connections: 4}}},
	}, now.Add(time.Second))

	r := Reading{View: &model.ServiceView{Members: []ipvs.Destination{server}}}
	h.AddTo(&r)
	s := r.Status()
	expect(t, "the service and its server", []uint64{s.RecentConnections, s.Members[0].RecentConnections}, []uint64{24, 4})
}

func TestCountedConnectionsAreThoseOfTheLastTwentySeconds(t *testing.T) {
	server := ipvs.Destination{Addr: netip.MustParseAddrPort("192.168.0.1:80"), Weight: 1}
	var h Recorder
	var counts []uint64
	for i, total := range []uint64{0, 10, 20, 30, 40, 50, 50, 50, 50, 50} {
		stats := ipvs.Stats{Connections: total}
		h.Observe(&ipvs.Entry{Stats: stats, Destinations: []ipvs.DestinationEntry{{Destination: server, Stats: stats}}}, time.Unix(int64(5*i), 0))

		r := Reading{View: &model.ServiceView{Members: []ipvs.Destination{server}}}
		h.AddTo(&r)
		counts = append(counts, r.Status().Members[0].CountedConnections)
	}
	expect(t, "at each reading", counts, []uint64{0, 10, 20, 30, 40, 40, 30, 20, 10, 0})
}
