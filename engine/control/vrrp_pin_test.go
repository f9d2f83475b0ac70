package control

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

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// In a pair of directors that are also the real servers, the VRRP master forwards some connections to the backup. The
// backup must not balance those again, so it pins the service to its own server: it switches to the scheduler fo, which
// always chooses the highest weight, turns persistence off, and adds 2,100,000,000 to the weight of that server.

// These are states of the service web, in the notation "SCHEDULER PERSISTENCE SERVER=WEIGHT...".
const (
	balancing = "sh 1m0s 1=1 2=3"
	pinned    = "fo 0s 1=2100000001 2=3"

	// A server that is out of rotation gets a special weight, by which the pin still outweighs all other servers.
	pinnedWhileDown = "fo 0s 1=2099999999 2=3"
)

// These are states of the director's VRRP instance.
var (
	asMaster  = vrrp.Status{ID: 51, State: vrrp.Master}
	asBackup  = vrrp.Status{ID: 51, State: vrrp.Backup}
	uncertain = vrrp.Status{ID: 51, State: vrrp.Backup, Uncertain: true}

	// A VIP that is announced by a routing protocol has no VRRP ID, and no master that forwards to it.
	notAnnounced = vrrp.Status{State: vrrp.Backup}
)

// A pinRig is a director that is also server 1 of the service web. It has a second service, whose VIP does not belong
// to VRRP, and which must therefore never be pinned.
type pinRig struct {
	*testing.T
	kernel *pinKernel
	engine *Engine
	stop   func()
	log    servertest.LogText

	// web has the settings of that service for the next load.
	web ipvs.Service

	// failing holds the netip.AddrPort of the server whose check fails, if any.
	failing atomic.Value
}

// A pinKernel can act as if the module of the scheduler fo were not installed.
type pinKernel struct {
	*faultyKernel
	lacksFO atomic.Bool
}

func (k *pinKernel) Apply(changes []ipvs.Change) []error {
	changes = slices.Clone(changes)
	for i, c := range changes {
		if c.Service.Scheduler == "fo" && k.lacksFO.Load() {
			changes[i].Service.Scheduler = "missing"
		}
	}
	return k.faultyKernel.Apply(changes)
}

// withPinRig runs a test in virtual time, once both servers are in rotation.
func withPinRig(t *testing.T, test func(*pinRig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &pinRig{
			T:      t,
			kernel: &pinKernel{faultyKernel: &faultyKernel{Memory: ipvs.NewMemory()}},
			web:    ipvs.Service{ServiceKey: ipvstest.VIP(1), Scheduler: "sh", Persistence: time.Minute},
		}
		r.start()
		r.expectSoon("at first", balancing)
		test(r)
	})
}

// start starts a new engine on the rig's kernel, and loads the config.
func (r *pinRig) start() {
	r.engine = New(Options{Kernel: r.kernel, Log: slog.New(slog.NewTextHandler(&r.log, nil))})
	r.engine.machine = machineWith(ipvstest.RIP(1).Addr().String())
	r.stop = startEngine(r.T, r.engine)
	mustLoad(r.T, r.engine, r.config())
}

func (r *pinRig) config() config.Config {
	config := farm(check.Func(func(_ context.Context, target check.Target) check.Result {
		if r.failing.Load() == target.Addr {
			return check.Result{Outcome: check.Fail, Cause: check.Refused}
		}
		return check.Result{Outcome: check.Pass}
	}))
	web := &config.Services[0]
	web.Spec = r.web
	for i := range web.Servers {
		web.Servers[i].Destination.Forward = ipvs.Direct
	}

	other := *web
	other.Name = "other"
	other.Spec = ipvs.Service{ServiceKey: ipvstest.VIP(2), Scheduler: "rr"}
	config.Services = append(config.Services, other)
	return config
}

// follow tells the engine the state of the instance that has the VIP of web.
func (r *pinRig) follow(ctx context.Context, state vrrp.Status) error {
	state.Addresses = []vrrp.Address{{Prefix: netip.PrefixFrom(r.web.Addr.Addr(), 32)}}
	return r.engine.FollowVIPs(ctx, []vrrp.Status{state})
}

// become is like follow, but ends the test if that fails.
func (r *pinRig) become(state vrrp.Status) {
	r.Helper()
	must(r.T, r.follow(r.Context(), state))
}

// expectSoon is like expectNow, but first lets checks and a few resyncs run.
func (r *pinRig) expectSoon(when, want string) {
	r.Helper()
	advance(3 * plan.ResyncEvery)
	r.expectNow(when, want)
}

// expectNow compares the service web in the kernel, and checks that the other service is not pinned.
func (r *pinRig) expectNow(when, want string) {
	r.Helper()
	table := mustTable(r.T, r.kernel)
	web, other := table[0], table[1]

	weights := ipvstest.MembersText(plan.Destinations(&web))
	if got := fmt.Sprint(web.Scheduler, " ", web.Persistence, " ", weights); got != want {
		r.Fatalf("%s: got %q, want %q\n%s", when, got, want, &r.log)
	}
	if other.Scheduler != "rr" {
		r.Fatalf("%s: the other service has the scheduler %s, want rr\n%s", when, other.Scheduler, &r.log)
	}
}

// expectOnlyPinsLogged checks that while f runs, the engine logs nothing about a service except where it sends its
// connections. In particular, it must not report its own pin as a change by another program.
func (r *pinRig) expectOnlyPinsLogged(f func()) {
	r.Helper()
	synctest.Wait()
	r.log.Take()

	f()

	for line := range strings.Lines(r.log.Take()) {
		isAboutService := strings.Contains(line, "service=")
		isAboutPin := strings.Contains(line, " connections ")
		if isAboutService && !isAboutPin {
			r.Errorf("got the log line %q, want only lines about pins", line)
		}
	}
}

// expectOrder compares the order in which the servers of web were added to the kernel.
func (r *pinRig) expectOrder(when string, want ...string) {
	r.Helper()
	if err := r.kernel.wantOrder(r.web.ServiceKey, want...); err != nil {
		r.Fatalf("%s: %v", when, err)
	}
}

func TestOnlyABackupPinsTheServiceToItsOwnServer(t *testing.T) {
	withPinRig(t, func(r *pinRig) {
		r.expectOnlyPinsLogged(func() {
			r.become(asBackup)
			r.expectNow("as backup", pinned)

			r.become(uncertain)
			r.expectSoon("in an unknown state after being backup", pinned)

			r.become(asMaster)
			r.expectNow("as master", balancing)

			r.become(uncertain)
			r.expectSoon("in an unknown state after being master", balancing)

			r.become(notAnnounced)
			r.expectSoon("without VRRP", balancing)
		})
	})
}

func TestABackupKeepsItsOwnServerWhateverItsHealth(t *testing.T) {
	withPinRig(t, func(r *pinRig) {
		r.become(asBackup)
		r.failing.Store(ipvstest.RIP(1))
		r.expectSoon("its server is down", pinnedWhileDown)

		r.become(asMaster)
		r.expectNow("as master", "sh 1m0s 2=3")

		r.become(asBackup)
		r.expectNow("as backup again", pinnedWhileDown)

		r.failing.Store(ipvstest.RIP(2))
		r.expectSoon("the other server is down", "fo 0s 1=2100000001")
	})
}

func TestAPinSurvivesARestartAndIsHiddenFromStatusAndPreview(t *testing.T) {
	withPinRig(t, func(r *pinRig) {
		r.become(asBackup)

		r.stop()
		r.start()

		r.expectOnlyPinsLogged(func() {
			r.expectSoon("before the state is known", pinned)
			r.become(asBackup)
		})
		web := firstServiceStatus(r.T, r.engine)
		if want := ipvstest.RIP(1).String(); web.PinnedTo != want {
			r.Errorf("the status says that it is pinned to %q, want %q", web.PinnedTo, want)
		}
		if got := web.Members[0].Weight; got != 1 {
			r.Errorf("the status shows the weight %d, want the declared one, 1", got)
		}

		steps, err := Previewer{Probe: withoutProbes}.Preview(r.Context(), r.config(), mustTable(r.T, r.kernel))
		must(r.T, err)
		expectSteps(r.T, steps, "")
	})
}

func TestAPinSurvivesDriftAndReloadsUntilItsVRRPInstanceIsRemoved(t *testing.T) {
	withPinRig(t, func(r *pinRig) {
		r.become(asBackup)

		r.kernel.Apply([]ipvs.Change{{Op: ipvs.SetService, Service: r.web}})
		r.expectSoon("after another program has reset the scheduler", pinned)

		r.web.Scheduler = "mh"
		mustLoad(r.T, r.engine, r.config())
		r.expectSoon("after a reload with another scheduler", pinned)

		must(r.T, r.engine.FollowVIPs(r.Context(), nil))
		r.expectNow("without the instance", "mh 1m0s 1=1 2=3")
	})
}

// The scheduler sh maps clients to servers by the order in which those were added, so a new master must sort them.
// This test also fails if the engine wraps its kernel in a type that hides the method InsertionOrder or Sysctl.
func TestTheHashOrderIsRestoredWhenAPinEnds(t *testing.T) {
	withPinRig(t, func(r *pinRig) {
		r.failing.Store(ipvstest.RIP(1))
		r.expectSoon("its server is down", "sh 1m0s 2=3")
		r.become(asBackup)
		r.failing.Store(netip.AddrPort{})
		r.expectSoon("its server is back", pinned)
		r.expectOrder("as backup", "2", "1")

		r.become(asMaster)

		r.expectNow("as master", balancing)
		r.expectOrder("as master", "1", "2")
	})
}

func TestAKernelWithoutFOIsAProblemAndKeepsBalancing(t *testing.T) {
	withPinRig(t, func(r *pinRig) {
		r.kernel.lacksFO.Store(true)
		r.become(asBackup)

		r.expectSoon("without fo", balancing)
		web := firstServiceStatus(r.T, r.engine)
		if !strings.Contains(web.Problem, "VRRP state") {
			r.Errorf("got the problem %q, want one about the VRRP state", web.Problem)
		}
		if web.PinnedTo != "" {
			r.Errorf("the status says that it is pinned to %s, want no pin", web.PinnedTo)
		}
		if len(web.Open) != 1 || web.Open[0].Name != problem.PinFailed {
			r.Errorf("got the open problems %+v, want only %s", web.Open, problem.PinFailed)
		}
		if got := strings.Count(r.log.String(), "cannot adapt"); got != 1 {
			r.Errorf("the failure was logged %d times, want once", got)
		}

		// The service still follows the health of its servers.
		r.failing.Store(ipvstest.RIP(2))
		r.expectSoon("the other server is down", "sh 1m0s 1=1")

		// The pin is tried again, and succeeds once the scheduler is installed.
		r.kernel.lacksFO.Store(false)
		r.expectSoon("with fo", "fo 0s 1=2100000001")
		if got := firstServiceStatus(r.T, r.engine).Problem; got != "" {
			r.Errorf("with fo: got the problem %q, want none", got)
		}
	})
}

// The scheduler mh divides its hash table by the last weight above 0 that each server had. After a pin, that would be
// the huge weight of the director's own server, unless that server is deleted and added again.
func TestAPinLeavesNoHashSlotsToAServerWithoutWeight(t *testing.T) {
	withPinRig(t, func(r *pinRig) {
		r.web.Scheduler = "mh"
		config := r.config()
		config.Services[0].Servers[0].Destination.Weight = 0
		mustLoad(r.T, r.engine, config)
		r.expectSoon("at first", "mh 1m0s 1=0 2=3")
		r.become(asBackup)
		r.log.Take()

		r.become(asMaster)

		r.expectSoon("as master", "mh 1m0s 1=0 2=3")
		if got := r.log.String(); !strings.Contains(got, "hash order restored") {
			r.Errorf("got the log\n%s\nwant it to say that the hash order was restored", got)
		}
	})
}

func TestFollowVIPsCanBeRepeatedAfterItWasCancelled(t *testing.T) {
	withPinRig(t, func(r *pinRig) {
		err := r.follow(cancelledContext(r.T), asBackup)
		if err == nil {
			r.Fatal("FollowVIPs with a cancelled context: got no error, want one")
		}

		r.become(asBackup)

		r.expectNow("after the repeated call", pinned)
	})
}
