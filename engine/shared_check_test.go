package engine

import (
	"fmt"
	"net/netip"
	"runtime"
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// sharingFarm returns a config of services that have the same servers.
func sharingFarm(services, servers int, c model.Check) model.Config {
	config := model.Config{Name: "farm"}
	for i := range services {
		s := model.Service{Name: fmt.Sprint(i), Spec: ipvs.Service{ServiceKey: tabletest.VIP(i + 1), Scheduler: "wrr"}}
		vip := netip.AddrFrom4([4]byte{10, byte(i >> 16), byte(i >> 8), byte(i)})
		s.Spec.ServiceKey.Addr = netip.AddrPortFrom(vip, 80)
		for j := range servers {
			s.Servers = append(s.Servers, model.Server{
				Name:        fmt.Sprint(j),
				Destination: tabletest.Dest(fmt.Sprintf("%d=1", j+1)),
				Checks:      []model.Check{c},
			})
		}
		config.Services = append(config.Services, s)
	}
	return config
}

func tcpCheck(port uint16) model.Check {
	tcp := checks.TCP{Route: checks.Route{Port: port}}
	return model.Check{
		ID:       tcp.String(),
		Probe:    tcp,
		Shared:   true,
		Schedule: model.Every(time.Second),
		Timeout:  time.Second,
		Limits:   health.Limits{Rise: 1, Fall: 1},
	}
}

// TestMemoryOfManyServers limits the memory of a server besides its declaration: for 10,000 servers, each
// with a check that has a result, and the table of the simulated kernel.
func TestMemoryOfManyServers(t *testing.T) {
	for _, services := range []int{1, 2000} {
		const all, most = 10000, 1250
		if each := memoryOfAServer(t, services, all/services); each > most {
			t.Errorf("in %d services a server takes %d bytes, want at most %d", services, each, most)
		}
	}
}

// BenchmarkMemoryOfAServer reports that.
func BenchmarkMemoryOfAServer(b *testing.B) {
	for b.Loop() {
		b.ReportMetric(float64(memoryOfAServer(b, 1, 4000)), "B/server")
	}
}

// memoryOfAServer returns the memory of a server in bytes, if all are up.
func memoryOfAServer(t testing.TB, services, servers int) uint64 {
	c := farm(passes).Services[0].Servers[0].Checks[0]
	config := sharingFarm(services, servers, c)
	l := idleLoop(t.Context())
	before := heapNow()
	l.activate(config)
	l.runCycle()
	now := time.Now()
	for _, srv := range l.services.servers() {
		l.monitors.Report(srv.Checks()[0], checks.Result{
			Outcome: checks.Pass,
			Reason:  "status 200",
			Took:    time.Millisecond,
		}, now)
	}
	l.runCycle()
	l.reader.allRequested = true
	l.runCycle()
	each := (heapNow() - before) / uint64(services*servers)
	runtime.KeepAlive(l)
	runtime.KeepAlive(config)
	return each
}

func heapNow() uint64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// BenchmarkSharedResult measures a result that 2,000 services share, and that changes no verdict.
func BenchmarkSharedResult(b *testing.B) {
	c := farm(always(checks.Result{})).Services[0].Servers[0].Checks[0]
	c.Shared = true
	l := idleLoop(b.Context())
	config := sharingFarm(2000, 1, c)
	l.activate(config)
	l.runCycle()
	m := l.services.declared[config.Services[0].Spec.ServiceKey].servers[0].Checks()[0]
	now := time.Now()
	b.ReportAllocs()
	for b.Loop() {
		l.monitors.Report(m, checks.Result{Outcome: checks.Pass}, now)
		l.runCycle()
	}
}

// BenchmarkReload measures a reload of 10,000 servers.
func BenchmarkReload(b *testing.B) {
	config := sharingFarm(2000, 5, tcpCheck(0))
	l := idleLoop(b.Context())
	l.activate(config)
	l.runCycle()
	for b.Loop() {
		l.activate(config)
		l.runCycle()
	}
}
