//go:build !race || extended

package share_test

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

	"luavs/checks"
	"luavs/checks/servertest"
	"luavs/engine"
	"luavs/engine/share"
	"luavs/engine/share/sharetest"
	"luavs/engine/state"
	"luavs/ipvs"
)

var targets = flag.Int("targets", 1000, "of the simulated site; a multiple of 100")

const (
	directors = 10
	interval  = 5 * time.Second
)

// A site has whole engines, with simulated kernels, servers and etcd.
type site struct {
	*testing.T
	etcd    *sharetest.Memory
	checked []atomic.Uint32 // by target: a bit for each director
	dead    atomic.Int64    // the first so many targets
	running sync.WaitGroup
	kernels []*ipvs.Memory
}

func (s *site) config(director int) engine.Config {
	probe := checks.Func(func(_ context.Context, t checks.Target) checks.Result {
		ip := t.Addr.Addr().As4()
		n := int(ip[1])<<16 | int(ip[2])<<8 | int(ip[3])
		s.checked[n].Or(1 << director)
		if int64(n) < s.dead.Load() {
			return checks.Result{Outcome: checks.Fail, Cause: checks.Refused, Reason: "connection refused"}
		}
		return checks.Result{Outcome: checks.Pass}
	})
	check := []engine.Check{{ID: "tcp", Probe: probe, Shared: true, Schedule: engine.Every(interval), Timeout: time.Second, Limits: engine.Limits{Rise: 2, Fall: 2}}}
	c := engine.Config{Name: "site", Services: make([]engine.Service, *targets/100)}
	for n := range *targets {
		addr, service := netip.AddrFrom4([4]byte{10, byte(n >> 16), byte(n >> 8), byte(n)}), &c.Services[n%len(c.Services)]
		service.Spec = ipvs.Service{ServiceKey: ipvs.MarkKey(uint32(1+n%len(c.Services)), ipvs.INET), Scheduler: "mh"}
		service.Servers = append(service.Servers, engine.Server{Destination: ipvs.Destination{Addr: netip.AddrPortFrom(addr, 80), Weight: 1}, Checks: check})
	}
	return c
}

// start starts a director that works alone until join is called.
func (s *site) start(n int) (join, kill func()) {
	ctx, stop := context.WithCancel(s.Context())
	name, log, kernel := fmt.Sprint("lb", n), slog.New(slog.DiscardHandler), ipvs.NewMemory()
	e := engine.New(kernel, log)
	g := share.New(share.Options{Name: name, Log: log, Journal: e.Journal(), Keeper: state.Volatile().Records(""), Dial: s.etcd.Dialer(name)})
	s.kernels = append(s.kernels, kernel)
	s.running.Go(func() { e.Run(ctx) })
	s.running.Go(func() { g.Run(ctx) })
	if err := e.Load(ctx, s.config(n)); err != nil {
		s.Fatal(err)
	}
	return func() {
		g.Declare(ctx, &share.Spec{Observers: 3, DownIf: 2, Connection: share.Connection{Lease: 5 * time.Second}})
		e.UseGroup(ctx, g)
	}, func() { s.etcd.Cut(name, true); stop() }
}

// pass lets time pass, and returns which directors have checked each target, and what they have written.
func (s *site) pass(what string, d time.Duration) (checked []uint32, keys int) {
	var all, peak sharetest.Traffic
	for range d / time.Second {
		time.Sleep(time.Second)
		t, _ := s.etcd.Traffic()
		all.Keys, all.Bytes, peak.Calls, peak.Keys = all.Keys+t.Keys, all.Bytes+t.Bytes, max(peak.Calls, t.Calls), max(peak.Keys, t.Keys)
	}
	s.Logf("| %s: %d keys and %d kB written; at most %d keys and %d calls a second", what, all.Keys, all.Bytes/1000, peak.Keys, peak.Calls)
	s.atMost("calls a second", peak.Calls, 20*directors)
	s.atMost("keys a second", peak.Keys, 500*directors)
	for i := range s.checked {
		checked = append(checked, s.checked[i].Swap(0))
	}
	for i, k := range s.kernels {
		table, _ := k.Table()
		in := 0
		for _, e := range table {
			in += len(e.Destinations)
		}
		if want := *targets - int(s.dead.Load()); in != want {
			s.Errorf("%s: lb%d has %d servers, want %d", what, i, in, want)
		}
	}
	return checked, all.Keys
}

func (s *site) atMost(what string, got, limit int) {
	s.Helper()
	if got > limit {
		s.Errorf("%s: %d, want at most %d", what, got, limit)
	}
}

// rest checks an interval in which nothing happens.
func (s *site) rest() []uint32 {
	checked, keys := s.pass("at rest", interval)
	s.atMost("writes at rest", keys, 0)
	worst, mean := 0.0, float64(3**targets)/float64(len(s.kernels))
	for d := range s.kernels {
		n := 0.0
		for _, by := range checked {
			n += float64(by >> d & 1)
			if bits.OnesCount32(by) != 3 {
				s.Fatalf("a target is checked by %010b", by)
			}
		}
		worst = max(worst, math.Abs(n-mean))
	}
	s.Logf("| %d directors run %.0f checks each, within %.1f %%", len(s.kernels), mean, 100*worst/mean)
	s.atMost("checks above or below the mean", int(worst), int(max(mean/20, 4*math.Sqrt(mean)))) // chance counts in a small site
	return checked
}

func heap() int {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // for pools
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

func TestTenDirectorsLoseOne(t *testing.T) {
	servertest.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		s := &site{T: t, etcd: sharetest.NewMemory(), checked: make([]atomic.Uint32, *targets)}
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
		t.Logf("| %d targets: a director takes %d MB alone and %d MB more with share; etcd holds %d kB", *targets, alone>>20, (shared-alone)>>20, stored/1000)
		s.atMost("bytes for sharing", shared-alone, 1<<20+300**targets)

		kill[directors-1]()
		s.kernels = s.kernels[:directors-1]
		during, _ := s.pass("one is lost", 4*interval)
		moved, needless := 0, 0
		for i, after := range s.rest() {
			newcomers, needed := bits.OnesCount32((during[i]|after)&^before[i]), int(before[i]>>(directors-1))
			moved, needless = moved+newcomers, needless+max(0, newcomers-needed)
		}
		t.Logf("| %d checks moved, %d of them without need", moved, needless)
		s.atMost("checks that moved without need", needless, 0)

		s.dead.Store(int64(*targets / 100))
		_, keys := s.pass("one server in a hundred dies", 2*interval+time.Second)
		s.atMost("keys for these", keys, 3**targets/100)
	})
}
