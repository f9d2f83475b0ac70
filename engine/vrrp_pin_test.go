package engine

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/tabletest"
	"luavs/engine/vrrp"
	"luavs/ipvs"
)

// A twoBox is a director that is also server 1 of the service web. No vrrp has the address of its second service.
type twoBox struct {
	*testing.T
	kernel  *twoBoxKernel
	engine  *Engine
	stop    func()
	spec    ipvs.Service
	failing atomic.Value // the address of a server
	log     strings.Builder
}

// A twoBoxKernel has an insertion order, and may lack the scheduler fo.
type twoBoxKernel struct {
	*faultyKernel
	lacksFO atomic.Bool
}

func (k *twoBoxKernel) Apply(changes []ipvs.Change) []error {
	changes = slices.Clone(changes)
	for i, c := range changes {
		if c.Service.Scheduler == "fo" && k.lacksFO.Load() {
			changes[i].Service.Scheduler = "missing"
		}
	}
	return k.faultyKernel.Apply(changes)
}

const (
	balancing = "sh 1m0s 1=1 2=3"
	pinned    = "fo 0s 1=2100000001 2=3"
)

var (
	asMaster  = vrrp.Status{ID: 51, State: vrrp.Master}
	asBackup  = vrrp.Status{ID: 51, State: vrrp.Backup}
	uncertain = vrrp.Status{ID: 51, State: vrrp.Backup, Uncertain: true}
)

func withTwoBox(t *testing.T, f func(*twoBox)) {
	synctest.Test(t, func(t *testing.T) {
		b := &twoBox{T: t, kernel: &twoBoxKernel{faultyKernel: &faultyKernel{Memory: ipvs.NewMemory()}}}
		b.spec = ipvs.Service{ServiceKey: tabletest.VIP(1), Scheduler: "sh", Persistence: time.Minute}
		b.start()
		defer func() { b.stop() }()
		b.expect("at first", balancing)
		f(b)
	})
}

func (b *twoBox) start() {
	ctx, cancel := context.WithCancel(b.Context())
	e := New(b.kernel, slog.New(slog.NewTextHandler(&b.log, nil)))
	e.machine = machineWith(tabletest.RIP(1).Addr().String())
	go e.Run(ctx)
	b.engine = e
	b.stop = func() {
		cancel()
		<-e.done
	}
	b.load()
}

func (b *twoBox) config() model.Config {
	c := farm(checks.Func(func(_ context.Context, target checks.Target) checks.Result {
		if b.failing.Load() == target.Addr {
			return checks.Result{Outcome: checks.Fail, Cause: checks.Refused}
		}
		return checks.Result{Outcome: checks.Pass}
	}))
	c.Services[0].Spec = b.spec
	for i := range c.Services[0].Servers {
		c.Services[0].Servers[i].Destination.Forward = ipvs.Direct
	}
	other := c.Services[0]
	other.Name, other.Spec = "other", ipvs.Service{ServiceKey: tabletest.VIP(2), Scheduler: "rr"}
	c.Services = append(c.Services, other)
	return c
}

func (b *twoBox) load() {
	if err := b.engine.Load(b.Context(), b.config()); err != nil {
		b.Fatal(err)
	}
}

func (b *twoBox) become(s vrrp.Status) {
	s.Addresses = []vrrp.Address{{Prefix: netip.PrefixFrom(b.spec.Addr.Addr(), 32)}}
	if err := b.engine.FollowVIPs(b.Context(), []vrrp.Status{s}); err != nil {
		b.Fatal(err)
	}
}

// expect waits for checks and resyncs, and then compares the table.
func (b *twoBox) expect(when, want string) {
	b.Helper()
	time.Sleep(3 * plan.ResyncEvery)
	synctest.Wait()
	b.expectNow(when, want)
}

func (b *twoBox) expectNow(when, want string) {
	b.Helper()
	table, _ := b.kernel.Table()
	web, other := table[0], table[1]
	got := fmt.Sprint(web.Scheduler, " ", web.Persistence, " ", weightsText(web))
	if got != want || other.Scheduler != "rr" {
		b.Fatalf("%s: got %q and %s, want %q and rr\n%s", when, got, other.Scheduler, want, &b.log)
	}
}

func weightsText(e ipvs.Entry) string {
	var words []string
	for _, d := range e.Destinations {
		words = append(words, fmt.Sprintf("%d=%d", d.Addr.Addr().As4()[3], d.Weight))
	}
	return strings.Join(words, " ")
}

// expectOnlyPinning checks that f makes the engine log nothing about servers, changes or drift.
func (b *twoBox) expectOnlyPinning(f func()) {
	b.Helper()
	synctest.Wait()
	b.log.Reset()
	f()
	for line := range strings.Lines(b.log.String()) {
		if strings.Contains(line, "service=") && !strings.Contains(line, " connections ") {
			b.Errorf("the engine was disturbed: %s", line)
		}
	}
}

func TestABackupDeliversToItsOwnServer(t *testing.T) {
	withTwoBox(t, func(b *twoBox) {
		b.expectOnlyPinning(func() {
			b.become(asBackup)
			b.expectNow("as backup", pinned)
			b.become(uncertain)
			b.expect("while the state is unknown", pinned)
			b.become(asMaster)
			b.expectNow("as master", balancing)
			b.become(uncertain)
			b.expect("while the state is unknown again", balancing)
			b.become(vrrp.Status{State: vrrp.Backup})
			b.expect("under announce", balancing)
		})
	})
}

func TestABackupKeepsItsOwnServerWhateverItsHealth(t *testing.T) {
	withTwoBox(t, func(b *twoBox) {
		b.become(asBackup)
		b.failing.Store(tabletest.RIP(1))
		b.expect("its server is down", "fo 0s 1=2099999999 2=3")
		b.become(asMaster)
		b.expectNow("as master", "sh 1m0s 2=3")
		b.become(asBackup)
		b.expectNow("as backup again", "fo 0s 1=2099999999 2=3")
		b.failing.Store(tabletest.RIP(2))
		b.expect("the other server is down", "fo 0s 1=2100000001")
	})
}

func TestABackupStaysPinnedAcrossRestartsReloadsAndDrift(t *testing.T) {
	withTwoBox(t, func(b *twoBox) {
		b.become(asBackup)
		b.stop()
		b.start()
		b.expectOnlyPinning(func() {
			b.expect("after a restart", pinned)
			b.become(asBackup)
		})
		status, _ := b.engine.Status(b.Context())
		if s := status.Policies[0].Services[0]; s.PinnedTo != tabletest.RIP(1).String() || s.Members[0].Weight != 1 {
			b.Errorf("status: %+v", s)
		}
		table, _ := b.kernel.Table()
		if steps, err := Preview(b.Context(), b.config(), table, false); len(steps) > 0 || err != nil {
			b.Errorf("preview: %v, %v", steps, err)
		}

		b.kernel.Apply([]ipvs.Change{{Op: ipvs.SetService, Service: b.spec}})
		b.expect("after drift", pinned)
		b.spec.Scheduler = "mh"
		b.load()
		b.expect("after a reload", pinned)
		b.engine.FollowVIPs(b.Context(), nil)
		b.expectNow("without the vrrp", "mh 1m0s 1=1 2=3")
	})
}

// This also fails if the engine's kernel is wrapped in one without InsertionOrder or Sysctl.
func TestTheHashOrderIsRestoredWhenAPinEnds(t *testing.T) {
	withTwoBox(t, func(b *twoBox) {
		expectOrder := func(when string, want ...string) {
			b.Helper()
			if err := b.kernel.wantOrder(b.spec.ServiceKey, want...); err != nil {
				b.Fatalf("%s: %v", when, err)
			}
		}
		b.failing.Store(tabletest.RIP(1))
		b.expect("its server is down", "sh 1m0s 2=3")
		b.become(asBackup)
		b.failing.Store(netip.AddrPort{})
		b.expect("its server is back", pinned)
		expectOrder("as backup", "2", "1")
		b.become(asMaster)
		b.expectNow("as master", balancing)
		expectOrder("as master", "1", "2")
	})
}

func TestAKernelWithoutFOIsAProblemAndKeepsBalancing(t *testing.T) {
	withTwoBox(t, func(b *twoBox) {
		web := func() ServiceStatus {
			status, _ := b.engine.Status(b.Context())
			return status.Policies[0].Services[0]
		}
		b.kernel.lacksFO.Store(true)
		b.become(asBackup)
		b.expect("without fo", balancing)
		if s := web(); !strings.Contains(s.Problem, "VRRP state") || s.PinnedTo != "" {
			b.Errorf("without fo: %+v", s)
		}
		if open := web().Open; len(open) != 1 || open[0].Name != model.ProblemPinFailed {
			b.Errorf("without fo, the problems are %+v", open)
		}
		if n := strings.Count(b.log.String(), "cannot adapt"); n != 1 {
			b.Errorf("logged %d times, want once", n)
		}
		b.failing.Store(tabletest.RIP(2))
		b.expect("the other server is down", "sh 1m0s 1=1")

		b.kernel.lacksFO.Store(false)
		b.expect("with fo", "fo 0s 1=2100000001")
		if s := web(); s.Problem != "" {
			b.Errorf("with fo: %+v", s)
		}
	})
}

// mh remembers the last weight above 0, which the pin has given to the local server.
func TestAPinLeavesNoHashSlotsToAServerWithoutWeight(t *testing.T) {
	withTwoBox(t, func(b *twoBox) {
		b.spec.Scheduler = "mh"
		c := b.config()
		c.Services[0].Servers[0].Destination.Weight = 0
		if err := b.engine.Load(b.Context(), c); err != nil {
			b.Fatal(err)
		}
		b.expect("at first", "mh 1m0s 1=0 2=3")
		b.become(asBackup)
		b.log.Reset()
		b.become(asMaster)
		b.expect("as master", "mh 1m0s 1=0 2=3")
		if !strings.Contains(b.log.String(), "hash order restored") {
			b.Errorf("the server was not added again:\n%s", &b.log)
		}
	})
}

func TestFollowVIPsCanBeRepeatedAfterItWasCancelled(t *testing.T) {
	withTwoBox(t, func(b *twoBox) {
		backup := asBackup
		backup.Addresses = []vrrp.Address{{Prefix: netip.PrefixFrom(b.spec.Addr.Addr(), 32)}}
		if err := b.engine.FollowVIPs(endedContext(b.T), []vrrp.Status{backup}); err == nil {
			b.Fatal("FollowVIPs with a cancelled context: got no error, want one")
		}

		b.become(asBackup)

		b.expectNow("after the repeated call", pinned)
	})
}
