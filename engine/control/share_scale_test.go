//go:build !mutate

package control_test

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"math"
	"math/bits"
	"net/netip"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/control"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/store"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/etcdtest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

var targets = flag.Int("targets", 1000, "of the simulated site; a multiple of 100")

const (
	directors = 10
	observers = 3
	interval  = 5 * time.Second
	lease     = 5 * time.Second
)

// A site has whole engines, with simulated kernels, servers and etcd.
type site struct {
	*testing.T
	etcd    *etcdtest.Memory
	running sync.WaitGroup
	kernels []*ipvs.Memory

	// checkedBy has, for each target, a bit for each director that has checked it.
	checkedBy []atomic.Uint32

	// The targets with a number below dead fail their checks.
	dead atomic.Int64
}

func targetAddr(number int) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, byte(number >> 16), byte(number >> 8), byte(number)}), 80)
}

func targetNumber(addr netip.AddrPort) int {
	ip := addr.Addr().As4()
	return int(ip[1])<<16 | int(ip[2])<<8 | int(ip[3])
}

func (s *site) check(director int) model.Check {
	probe := check.Func(func(_ context.Context, t check.Target) check.Result {
		n := targetNumber(t.Addr)
		s.checkedBy[n].Or(1 << director)
		if int64(n) < s.dead.Load() {
			return check.Result{Outcome: check.Fail, Cause: check.Refused, Reason: "connection refused"}
		}
		return check.Result{Outcome: check.Pass}
	})
	return model.Check{
		ID:       "tcp",
		Probe:    probe,
		Shared:   true,
		Schedule: schedule.Every(interval),
		Timeout:  time.Second,
		Limits:   model.HealthLimits{Rise: 2, Fall: 2},
	}
}

// config spreads the targets over services with 100 servers each.
func (s *site) config(director int) config.Config {
	serverChecks := []model.Check{s.check(director)}
	services := make([]model.Service, *targets/100)
	for i := range services {
		services[i].Spec = ipvs.Service{ServiceKey: ipvs.MarkKey(uint32(1+i), ipvs.INET), Scheduler: "mh"}
	}
	for n := range *targets {
		service := &services[n%len(services)]
		destination := ipvs.Destination{Addr: targetAddr(n), Weight: 1}
		service.Servers = append(service.Servers, model.Server{Destination: destination, Checks: serverChecks})
	}
	return config.Config{Name: "site", Services: services}
}

// start starts a director that works alone until join is called.
func (s *site) start(n int) (join, kill func()) {
	ctx, stop := context.WithCancel(s.Context())
	name := fmt.Sprint("lb", n)
	log := slog.New(slog.DiscardHandler)
	kernel := ipvs.NewMemory()
	e := control.New(control.Options{Kernel: kernel, Log: log})
	g := cluster.New(cluster.Options{
		Name:    name,
		Log:     log,
		History: e.History(),
		Saver:   store.Volatile().Records(""),
		Dial:    s.etcd.Dialer(name),
	})
	s.kernels = append(s.kernels, kernel)
	s.running.Go(func() { e.Run(ctx) })
	s.running.Go(func() { g.Run(ctx) })
	if err := e.Load(ctx, s.config(n)); err != nil {
		s.Fatal(err)
	}

	join = func() {
		g.Declare(ctx, &cluster.Spec{Observers: observers, DownIf: 2, Connection: cluster.Connection{Lease: lease}})
		e.UseGroup(ctx, g)
	}
	kill = func() {
		s.etcd.Cut(name, true)
		stop()
	}
	return join, kill
}

// pass lets time pass, and returns which directors have checked each target, and how many keys they have written.
func (s *site) pass(what string, d time.Duration) (checkedBy []uint32, keys int) {
	var total, peak etcdtest.Traffic
	for range d / time.Second {
		time.Sleep(time.Second)
		traffic, _ := s.etcd.Traffic()
		total.Keys += traffic.Keys
		total.Bytes += traffic.Bytes
		peak.Calls = max(peak.Calls, traffic.Calls)
		peak.Keys = max(peak.Keys, traffic.Keys)
	}
	s.Logf("| %s: %d keys and %d kB written; at most %d keys and %d calls a second",
		what, total.Keys, total.Bytes/1000, peak.Keys, peak.Calls)
	s.atMost("calls a second", peak.Calls, 20*directors)
	s.atMost("keys a second", peak.Keys, 500*directors)
	for i := range s.checkedBy {
		checkedBy = append(checkedBy, s.checkedBy[i].Swap(0))
	}
	s.expectLiveServersInKernels(what)
	return checkedBy, total.Keys
}

func (s *site) expectLiveServersInKernels(what string) {
	want := *targets - int(s.dead.Load())
	for i, kernel := range s.kernels {
		table, _ := kernel.Table()
		got := 0
		for _, service := range table {
			got += len(service.Destinations)
		}
		if got != want {
			s.Errorf("%s: lb%d has %d servers, want %d", what, i, got, want)
		}
	}
}

// rest checks an interval in which nothing happens, and returns which directors have checked each target.
func (s *site) rest() []uint32 {
	checkedBy, keys := s.pass("at rest", interval)
	s.atMost("writes at rest", keys, 0)
	for _, by := range checkedBy {
		if bits.OnesCount32(by) != observers {
			s.Fatalf("a target is checked by the directors %010b, want %d of them", by, observers)
		}
	}

	mean := float64(observers*len(checkedBy)) / float64(len(s.kernels))
	worst := 0.0
	for d := range s.kernels {
		load := 0.0
		for _, by := range checkedBy {
			load += float64(by >> d & 1)
		}
		worst = max(worst, math.Abs(load-mean))
	}
	s.Logf("| %d directors run %.0f checks each, within %.1f %%", len(s.kernels), mean, 100*worst/mean)
	// In a small site, chance accounts for more than 5 %.
	tolerance := max(mean/20, 4*math.Sqrt(mean))
	s.atMost("checks above or below the mean", int(worst), int(tolerance))
	return checkedBy
}

func (s *site) atMost(what string, got, limit int) {
	s.Helper()
	if got > limit {
		s.Errorf("%s: %d, want at most %d", what, got, limit)
	}
}

func heap() int {
	var m runtime.MemStats
	runtime.GC()
	// Pools are emptied only by a second collection.
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

func TestTenDirectorsLoseOne(t *testing.T) {
	servertest.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		s := &site{T: t, etcd: etcdtest.NewMemory(), checkedBy: make([]atomic.Uint32, *targets)}
		t.Cleanup(s.running.Wait)
		var join, kill [directors]func()
		for n := range directors {
			join[n], kill[n] = s.start(n)
		}
		time.Sleep(3 * interval)
		alone := heap() / directors
		for _, f := range join {
			f()
		}
		s.pass("all join", 3*interval)
		before := s.rest()
		_, stored := s.etcd.Traffic()
		shared := heap() / directors
		t.Logf("| %d targets: a director takes %d MB alone and %d MB more with share; etcd holds %d kB",
			*targets, alone>>20, (shared-alone)>>20, stored/1000)
		s.atMost("bytes for sharing", shared-alone, 1<<20+300**targets)

		kill[directors-1]()
		s.kernels = s.kernels[:directors-1]
		during, _ := s.pass("one is lost", 4*interval)
		moved, needless := 0, 0
		for i, after := range s.rest() {
			newcomers := bits.OnesCount32((during[i] | after) &^ before[i])
			needed := int(before[i] >> (directors - 1))
			moved += newcomers
			needless += max(0, newcomers-needed)
		}
		t.Logf("| %d checks moved, %d of them without need", moved, needless)
		s.atMost("checks that moved without need", needless, 0)

		s.dead.Store(int64(*targets / 100))
		_, keys := s.pass("one server in a hundred dies", 2*interval+time.Second)
		s.atMost("keys for these", keys, observers*int(s.dead.Load()))
	})
}
