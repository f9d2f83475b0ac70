package control

import (
	"net"
	"net/netip"
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// BenchmarkLateness runs a real TCP check on each of 4,000 servers once a second, and reports how long after their due
// time the checks start. That includes up to batchInterval, for which the loop collects timers.
func BenchmarkLateness(b *testing.B) {
	const servers = 4000
	port := acceptOnAllAddresses(b)
	check := farmCheck(checks.TCP{})
	check.Schedule = schedule.Every(time.Second)
	web := model.Service{Spec: ipvs.Service{ServiceKey: ipvstest.VIP(1), Scheduler: "rr"}}
	for i := range servers {
		loopback := netip.AddrFrom4([4]byte{127, 9, byte(i / 250), byte(i%250 + 1)})
		addr := netip.AddrPortFrom(loopback, port)
		web.Servers = append(web.Servers, model.Server{
			Name:        addr.String(),
			Destination: ipvs.Destination{Addr: addr, Weight: 1},
			Checks:      []model.Check{check},
		})
	}
	e := New(Options{Kernel: ipvs.NewMemory(), Log: discardLog})
	startEngine(b, e)
	mustLoad(b, e, config.Config{Name: "bench", Services: []model.Service{web}})

	for b.Loop() {
		time.Sleep(5 * time.Second)
	}

	policy := mustStatus(b, e).Policies[0]
	b.ReportMetric(float64(policy.Stats.Checks)/b.Elapsed().Seconds(), "checks/s")
	b.ReportMetric(policy.Stats.LateP50, "late-p50-ms")
	b.ReportMetric(policy.Stats.LateP99, "late-p99-ms")
	for _, srv := range policy.Services[0].Servers {
		if srv.State != model.StateUp {
			b.Fatalf("%s is %v (%s), want up", srv.Addr, srv.State, srv.Reason)
		}
	}
}

// acceptOnAllAddresses accepts and closes connections until the benchmark ends, and returns the port. Listening on all
// addresses lets one socket stand in for thousands of servers in the loopback network.
func acceptOnAllAddresses(b *testing.B) uint16 {
	listener, err := net.Listen("tcp4", ":0")
	must(b, err)
	b.Cleanup(func() { listener.Close() })

	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			conn.Close()
		}
	}()
	return listener.Addr().(*net.TCPAddr).AddrPort().Port()
}
