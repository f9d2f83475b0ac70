package control

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/roster"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

func TestAServerTakesLittleMemory(t *testing.T) {
	const servers, maxBytes = 10_000, 1328
	for _, services := range []int{1, 2000} {
		got := bytesPerServer(t, services, servers/services)

		if got > maxBytes {
			t.Errorf("in %d services: a server takes %d bytes, want at most %d", services, got, maxBytes)
		}
	}
}

func TestServersThatHaveComeAndGoneTakeNoMemory(t *testing.T) {
	const size, servers, maxBytesEach = 100, 10_000, 16
	synctest.Test(t, func(t *testing.T) {
		limit := func(s *model.Service) { s.MaxChange = plan.MaxChange{Servers: size / 2, Within: time.Second} }
		p := newListedPool(t, poolKind{declare: limit}, size)
		last := size
		replace := func(count int) {
			for range count / size {
				for i := range p.members {
					last++
					p.members[i].Addr = poolAddr(last)
				}
				p.list(p.members)
				if got := len(p.service.roster.Removed()); got != size/2 {
					t.Fatalf("max_change keeps %d removed servers, want %d", got, size/2)
				}
				advance(time.Second)
				p.loop.changes.add(p.service, inputChanged)
				p.loop.runCycle()
				advance(time.Second)
			}
			advance(roster.DepartedRetention)
			p.loop.shared.departed.Expire(func(ipvs.ServiceKey) bool { return false })
			// The event history has a limit of its own, which so few servers do not reach.
			p.loop.shared.events = history.Log{}
		}
		replace(size)
		before := heapSize()

		replace(servers)

		growth := int(heapSize()) - int(before)
		runtime.KeepAlive(p)
		t.Logf("the heap has grown by %d bytes", growth)
		if growth > servers*maxBytesEach {
			t.Errorf("want at most %d bytes for each server", maxBytesEach)
		}
	})
}

// BenchmarkMemoryOfAServer reports how many bytes a server takes in a service with 4,000 of them.
func BenchmarkMemoryOfAServer(b *testing.B) {
	for b.Loop() {
		b.ReportMetric(float64(bytesPerServer(b, 1, 4000)), "B/server")
	}
}

// bytesPerServer returns the memory that a loop needs for each server, once all are up and in rotation. This includes
// the server's check with its result, and its entry in the simulated kernel, but not its declaration.
func bytesPerServer(t testing.TB, services, serversOfEach int) uint64 {
	config := sharingFarm(services, serversOfEach, farmCheck(passes))
	l := idleLoop(t.Context())
	before := heapSize()

	l.activate(config)
	l.runCycle()
	passed := check.Result{Outcome: check.Pass, Reason: "status 200", Took: time.Millisecond}
	now := time.Now()
	for _, srv := range l.services.servers() {
		l.monitors.Report(srv.Checks()[0], passed, now)
	}
	l.runCycle()
	l.rereadKernel()

	growth := heapSize() - before
	runtime.KeepAlive(l)
	runtime.KeepAlive(config)
	return growth / uint64(services*serversOfEach)
}
