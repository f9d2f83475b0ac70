package engine

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// listingFarm is a config of services without declared servers, and with a source each.
func listingFarm(services int, c model.Check) model.Config {
	config := sharingFarm(services, 0, c)
	for i := range config.Services {
		s := &config.Services[i]
		s.Sources = []model.Discovery{{ID: "file", Every: time.Minute, Timeout: time.Second}}
		s.Join = func(m model.Member) (model.Server, error) {
			d := ipvs.Destination{Addr: m.Addr, Weight: m.Weight}
			return model.Server{Name: m.Addr.String(), Destination: d, Checks: []model.Check{c}}, nil
		}
	}
	return config
}

// listOnly has the source of a service list a single server.
func (l *loop) listOnly(s *service, addr netip.AddrPort) {
	s.listed.Sources()[0].Receive(model.Listing{Members: []model.Member{{Addr: addr, Weight: 1}}}, nil, time.Now())
}

// TestACheckGoesOnWhenItsServerMovesToAnotherService moves a server from the first service to the
// second, and from the second to the first.
func TestACheckGoesOnWhenItsServerMovesToAnotherService(t *testing.T) {
	for _, order := range [][]int{{0, 1}, {1, 0}} {
		l := idleLoop(t.Context())
		l.activate(listingFarm(2, tcpCheck(0)))
		l.runCycle()
		from := l.services.declared[l.services.sequence[order[0]]]
		to := l.services.declared[l.services.sequence[order[1]]]
		l.listOnly(from, tabletest.RIP(1))
		l.listOnly(to, tabletest.RIP(2))
		l.runCycle()
		moves := from.servers[0].Checks()[0]
		l.listOnly(from, tabletest.RIP(3))
		l.listOnly(to, tabletest.RIP(1))
		l.runCycle()
		srv := to.servers[0]
		m := srv.Checks()[0]
		if m != moves {
			t.Errorf("from %d to %d: the check is %+v, want the one that the server had", order[0], order[1], m)
		}
		if users := m.Servers(); len(users) != 1 || users[0] != srv {
			t.Errorf("from %d to %d: the check is for %v, want only the moved server", order[0], order[1], users)
		}
		if l.queue.When(m).IsZero() {
			t.Errorf("from %d to %d: the check has no next run, want one", order[0], order[1])
		}
		if l.queue.Len() != 4 { // of two sources and two checks
			t.Errorf("from %d to %d: %d timers are due, want 4", order[0], order[1], l.queue.Len())
		}
	}
}

// TestACheckThatIsDeclaredTwiceEndsWithItsServer removes a server that has the same monitor twice.
func TestACheckThatIsDeclaredTwiceEndsWithItsServer(t *testing.T) {
	l := idleLoop(t.Context())
	c := listingFarm(1, tcpCheck(0))
	join := c.Services[0].Join
	c.Services[0].Join = func(m model.Member) (model.Server, error) {
		srv, err := join(m)
		srv.Checks = append(srv.Checks, srv.Checks[0])
		return srv, err
	}
	l.activate(c)
	l.runCycle()
	s := l.services.declared[l.services.sequence[0]]
	l.listOnly(s, tabletest.RIP(1))
	l.runCycle()
	l.listOnly(s, tabletest.RIP(2))
	l.runCycle()
	if due := l.queue.Len(); due != 2 {
		t.Errorf("%d timers are due, want those of the source and of the remaining server's check", due)
	}
}

// countingKernel counts how often changes are applied.
type countingKernel struct {
	*ipvs.Memory
	batches int
}

func (k *countingKernel) Apply(changes []ipvs.Change) []error {
	k.batches++
	return k.Memory.Apply(changes)
}

// TestListsThatArriveTogetherAreAppliedTogether has many services get a server each, which needs a check
// path.
func TestListsThatArriveTogetherAreAppliedTogether(t *testing.T) {
	const services = 200
	c := tcpCheck(0)
	c.Shared, c.ViaService = false, true
	kernel := &countingKernel{Memory: ipvs.NewMemory()}
	l := idleLoop(t.Context())
	l.paths.Kernel = kernel
	l.activate(listingFarm(services, c))
	l.runCycle()
	for i, key := range l.services.sequence {
		l.listOnly(l.services.declared[key], tabletest.RIP(i+1))
	}
	l.runCycle()
	if got := len(l.services.servers()); got != services {
		t.Errorf("got %d servers, want %d", got, services)
	}
	if got := len(l.paths.Assigned); got != services {
		t.Errorf("got %d check paths, want %d", got, services)
	}
	if kernel.batches != 1 {
		t.Errorf("got %d batches of changes, want 1", kernel.batches)
	}
}

// BenchmarkListings measures that the sources of 2,000 services list another server each.
func BenchmarkListings(b *testing.B) {
	l := idleLoop(b.Context())
	l.activate(listingFarm(2000, tcpCheck(0)))
	l.runCycle()
	for n := 0; b.Loop(); n++ {
		for i, key := range l.services.sequence {
			l.listOnly(l.services.declared[key], tabletest.RIP(i+n%2+1))
			if i%maxBatch == 0 {
				l.runCycle()
			}
		}
		l.runCycle()
	}
}
