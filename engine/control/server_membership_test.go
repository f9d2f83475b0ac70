package control

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// listingFarm returns a config whose services declare no servers, but get them from a service discovery source each.
// The listed servers get the given check. Tests supply the lists with listOnly.
func listingFarm(services int, check model.Check) config.Config {
	config := sharingFarm(services, 0, check)
	for i := range config.Services {
		s := &config.Services[i]
		s.Sources = []model.Discovery{{ID: "file", Every: time.Minute, Timeout: time.Second}}
		s.Join = func(m model.DynamicServer) (model.Server, error) {
			d := ipvs.Destination{Addr: m.Addr, Weight: m.Weight}
			return model.Server{Name: m.Addr.String(), Destination: d, Checks: []model.Check{check}}, nil
		}
	}
	return config
}

// serviceAt returns a service by its position in the config.
func (l *loop) serviceAt(i int) *service { return l.services.declared[l.services.sequence[i]] }

// listOnly acts as if the source of a service had listed a single server.
func (l *loop) listOnly(s *service, addr netip.AddrPort) {
	listing := model.Listing{Members: []model.DynamicServer{{Addr: addr, Weight: 1}}}
	s.listed.Sources()[0].Receive(listing, nil, time.Now())
}

// The loop updates one service after the other, so the direction decides whether the server is dropped or added first.
func TestACheckContinuesWhenItsServerMovesToAnotherService(t *testing.T) {
	tests := []struct {
		name     string
		from, to int
	}{
		{name: "to a later service", from: 0, to: 1},
		{name: "to an earlier service", from: 1, to: 0},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			moving := ipvstest.RIP(1)
			l := idleLoop(t.Context())
			l.activate(listingFarm(2, tcpCheck(0)))
			l.runCycle()
			from, to := l.serviceAt(tt.from), l.serviceAt(tt.to)
			l.listOnly(from, moving)
			l.listOnly(to, ipvstest.RIP(2))
			l.runCycle()
			checkBefore := from.roster.Listed()[0].Checks()[0]

			l.listOnly(from, ipvstest.RIP(3))
			l.listOnly(to, moving)
			l.runCycle()

			moved := to.roster.Listed()[0]
			check := moved.Checks()[0]
			if check != checkBefore {
				t.Errorf("the check is %+v, want the one that the server had before", check)
			}
			if users := check.Servers(); len(users) != 1 || users[0] != moved {
				t.Errorf("the check is for %v, want only the moved server", users)
			}
			if l.queue.When(check).IsZero() {
				t.Error("the check has no next run, want one")
			}
			if got := l.queue.Len(); got != 4 {
				t.Errorf("got %d timers, want 4: two for the sources, and two for the checks", got)
			}
		})
	}
}

func TestACheckThatIsDeclaredTwiceStopsWhenItsServerIsRemoved(t *testing.T) {
	config := listingFarm(1, tcpCheck(0))
	join := config.Services[0].Join
	config.Services[0].Join = func(m model.DynamicServer) (model.Server, error) {
		srv, err := join(m)
		srv.Checks = append(srv.Checks, srv.Checks[0])
		return srv, err
	}
	l := idleLoop(t.Context())
	l.activate(config)
	l.runCycle()
	l.listOnly(l.serviceAt(0), ipvstest.RIP(1))
	l.runCycle()

	l.listOnly(l.serviceAt(0), ipvstest.RIP(2))
	l.runCycle()

	if got := l.queue.Len(); got != 2 {
		t.Errorf("got %d timers, want 2: one for the source, and one for the check of the new server", got)
	}
}

// countingKernel counts the calls of Apply.
type countingKernel struct {
	*ipvs.Memory
	batches int
}

func (k *countingKernel) Apply(changes []ipvs.Change) []error {
	k.batches++
	return k.Memory.Apply(changes)
}

// A check with ViaService sends its probes through IPVS. For that, each server needs a private service in the kernel,
// which is called its check path.
func TestTheCheckPathsOfListsThatArriveTogetherAreCreatedInOneBatch(t *testing.T) {
	const services = 200
	check := tcpCheck(0)
	check.Shared = false
	check.ViaService = true
	kernel := &countingKernel{Memory: ipvs.NewMemory()}
	l := idleLoop(t.Context())
	l.paths.Kernel = kernel
	l.activate(listingFarm(services, check))
	l.runCycle()

	for i := range services {
		l.listOnly(l.serviceAt(i), ipvstest.RIP(i+1))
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
