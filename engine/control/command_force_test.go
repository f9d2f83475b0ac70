package control

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/etcdtest"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/sorrypage"
)

// The scenarios testdata/force*.txtar cover most rules of a force, and package luaapi/tests/conditions what
// the safeguards make of it.

var (
	respondsWrongly = always(check.Result{Outcome: check.Fail, Cause: check.Status})
	hasClosedPort   = always(check.Result{Outcome: check.Fail, Cause: check.Refused})
)

// warningsOf gives a command, and returns all its warnings.
func warningsOf(t *testing.T, e *Engine, o request.Command) string {
	t.Helper()
	results, err := e.Command(t.Context(), o.From(""))
	must(t, err)
	var all []string
	for _, r := range results {
		all = append(all, r.Warning)
	}
	return strings.TrimSpace(strings.Join(all, " "))
}

// twoPorts returns a farm whose servers are both named "a", and whose checks connect to their targets.
func twoPorts(first, second check.Check) config.Config {
	config := farmWith(func(c *model.Check) { c.OnDemand = true })
	servers := config.Services[0].Servers
	servers[0].Checks[0].Probe, servers[1].Checks[0].Probe = first, second
	servers[1].Name = "a"
	return config
}

// A healthPortProbe connects to another port than clients do.
type healthPortProbe struct{ check.Func }

func (healthPortProbe) Asks(addr netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(addr.Addr(), 81)
}

func TestAForceWaitsOnlyForAClosedPortThatWasNotMeant(t *testing.T) {
	const waits, isDead = "until it accepts connections", "although its checks cannot connect"
	for _, tt := range []struct {
		name, server           string
		first, second          check.Check
		wantTable, wantWarning string
	}{
		{"both respond", "a", respondsWrongly, respondsWrongly, "1=1 2=3", ""},
		{"one is closed", "a", respondsWrongly, hasClosedPort, "1=1", waits},
		{"beside a healthy one", "a", passes, hasClosedPort, "1=1", waits},
		{"both are closed", "a", hasClosedPort, hasClosedPort, "1=1 2=3", isDead},
		{"by its address", "192.168.0.2:80", passes, hasClosedPort, "1=1 2=3", isDead},
		{"a closed health port", "a", passes, healthPortProbe{hasClosedPort.Check}, "1=1 2=3", isDead},
	} {
		t.Run(tt.name, func(t *testing.T) {
			kernel := ipvs.NewMemory()
			withEngine(t, kernel, func(t *testing.T, e *Engine) {
				mustLoad(t, e, twoPorts(tt.first, tt.second))
				advance(time.Minute)

				warnings := warningsOf(t, e, request.Command{Do: request.DoForce, Server: tt.server, For: "1h"})
				advance(time.Minute)

				expectTable(t, kernel, "1 wrr: "+tt.wantTable)
				must(t, wantText(warnings, strings.Fields(tt.wantWarning)))

				running, err := RunningOf(mustStatus(t, e))
				must(t, err)
				previewer := Previewer{Running: running, Probe: true}
				steps, err := previewer.Preview(t.Context(), twoPorts(tt.first, tt.second), mustTable(t, kernel))
				must(t, err)
				expectSteps(t, steps, "")
			})
		})
	}
}

func TestAWaitingForceFollowsItsPort(t *testing.T) {
	var isOpen atomic.Bool
	port := check.Func(func(ctx context.Context, t check.Target) check.Result {
		if isOpen.Load() {
			return respondsWrongly.Check(ctx, t)
		}
		return hasClosedPort.Check(ctx, t)
	})
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		mustLoad(t, e, twoPorts(passes, port))
		advance(time.Minute)
		mustCommand(t, e, request.Command{Do: request.DoForce, Server: "a", For: "1h"})
		for _, entry := range e.History().Find(history.Query{}).Entries {
			if entry.Kind == history.Up && strings.Contains(entry.Reason, "now down") {
				t.Errorf("the history says that the closed port came up: %+v", entry)
			}
		}

		isOpen.Store(true)
		advance(time.Minute)
		expectTable(t, kernel, "1 wrr: 1=1 2=3")

		isOpen.Store(false)
		advance(time.Minute)
		expectTable(t, kernel, "1 wrr: 1=1")
		reason := mustStatus(t, e).Policies[0].Services[0].Servers[1].StateReason()
		must(t, wantText(reason, []string{"once it accepts connections"}))

		mustCommand(t, e, request.Command{Do: request.DoResume, Server: "a"})
		isOpen.Store(true)
		advance(time.Minute)
		expectTable(t, kernel, "1 wrr: 1=1")
	})
}

func TestAPolicyEndsAForceOnlyByResumingAll(t *testing.T) {
	for r, want := range map[model.Resumption]string{{}: "1 wrr: 1=1 2=3", {All: true}: "1 wrr: 1=1"} {
		kernel := ipvs.NewMemory()
		withEngine(t, kernel, func(t *testing.T, e *Engine) {
			config := twoPorts(passes, respondsWrongly)
			mustLoad(t, e, config)
			mustCommand(t, e, request.Command{Do: request.DoForce, Server: "a", For: "1h"})
			advance(time.Minute)

			_, err := config.Handle.ResumeAdminStates(t.Context(), ipvstest.VIP(1), ipvstest.RIP(2), r)
			must(t, err)
			advance(time.Minute)

			expectTable(t, kernel, want)
		})
	}
}

func TestAForceHidesNoTroubleFromVRRP(t *testing.T) {
	falling := twoPorts(hasClosedPort, hasClosedPort)
	slow := &falling.Services[0].Servers[1].Checks[0]
	slow.Initial, slow.Limits.Fall = model.InitialFullyUp, 100
	for name, tt := range map[string]struct {
		config  config.Config
		isShown func(vrrp.Health) bool
	}{
		"no check can run":                 {farm(always(check.Result{Outcome: check.Unknown})), func(h vrrp.Health) bool { return h.NoneUp }},
		"a peer with the force does worse": {farm(passes), func(h vrrp.Health) bool { return h.Lacks == "" }},
		"the others are failing":           {falling, func(h vrrp.Health) bool { return h.Failing }},
	} {
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			mustLoad(t, e, tt.config)
			advance(time.Minute)

			mustCommand(t, e, request.Command{Do: request.DoForce, Server: "192.168.0.1:80", For: "1h"})
			advance(time.Second)

			h, err := e.Health(t.Context(), tt.config.Name)
			must(t, err)
			if !tt.isShown(h) {
				t.Errorf("the health does not show that %s: %+v", name, h)
			}
		})
	}
}

// A sharedPause changes without notice to the loop, like the pause that another director has set.
type sharedPause struct {
	model.PauseSwitch
	atomic.Pointer[model.Pause]
}

func (*sharedPause) Key() string         { return "window" }
func (p *sharedPause) Get() *model.Pause { return p.Load() }

func TestAPeerObeysAForceThatFollowsThePauseOfAWindow(t *testing.T) {
	peerKernel := ipvs.NewMemory()
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		peer := New(Options{Kernel: peerKernel, Log: discardLog})
		startEngine(t, peer)
		var pause sharedPause
		withWindow := farm(respondsWrongly)
		withWindow.Windows = []*model.Window{
			{Name: "backup", Starts: schedule.Once(time.Now()), Duration: time.Hour, Maintenance: []string{"a"}, Pause: &pause},
		}
		mustLoad(t, e, farm(respondsWrongly))
		mustLoad(t, peer, withWindow)
		etcd := etcdtest.NewMemory()
		joinCluster(t, e, "lb1", etcd, cluster.Spec{Observers: 1, DownIf: 1})
		joinCluster(t, peer, "lb2", etcd, cluster.Spec{Observers: 1, DownIf: 1})
		advance(11 * time.Second)

		pause.Store(&model.Pause{Until: time.Now().Add(time.Hour)})
		mustCommand(t, e, request.Command{Do: request.DoForce, Server: "a", For: "1h"})
		advance(time.Minute)

		expectTable(t, peerKernel, "1 wrr: 1=1")
	})
}

func TestADrainWarnsIfFailedServersWillGetTheClients(t *testing.T) {
	for _, tt := range []struct {
		name          string
		first, second check.Check
		page          *sorrypage.Page
		want          bool
	}{
		{"the other failed long ago", passes, respondsWrongly, nil, true},
		{"a sorry page comes first", passes, respondsWrongly, &sorrypage.Page{}, false},
		{"the other is dead", passes, hasClosedPort, nil, false},
		{"the other is healthy", passes, passes, nil, false},
		{"only the drained one responds", respondsWrongly, hasClosedPort, nil, false},
	} {
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			e.pages.Listen = new(pagePorts).listen
			config := twoPorts(tt.first, tt.second)
			config.Services[0].FailOpen, config.Services[0].SorryPage = model.FailOpenAll, tt.page
			mustLoad(t, e, config)
			advance(2 * time.Minute)

			warnings := warningsOf(t, e, request.Command{Do: request.DoDrain, Server: "192.168.0.1:80"})

			if got := strings.Contains(warnings, "fail_open"); got != tt.want {
				t.Errorf("%s: got the warnings %q, want one of fail_open: %v", tt.name, warnings, tt.want)
			}
		})
	}
}

func TestKeepDoesNotCountAForcedServerThatIsDead(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		config := farm(passes)
		refusal := check.Result{Outcome: check.Fail, Cause: check.Refused}
		config.Services[0].Servers[0].Checks = []model.Check{farmCheck(always(refusal))}
		mustLoad(t, e, config)
		advance(time.Minute)
		mustCommand(t, e, request.Command{Do: request.DoForce, Server: "a", For: "1h"})
		advance(time.Second)

		_, err := e.Command(t.Context(), request.Command{Do: request.DoDrain, Server: "b", Keep: "1"}.From(""))

		if !errors.Is(err, model.ErrKeep) {
			t.Errorf("got the error %v, want %v", err, model.ErrKeep)
		}
	})
}

// Each result of a check reviews the force of its server, so a search of the pool each time would block the loop.
func TestReviewingAllForcesOfAPoolCostsOnlyAFewSearches(t *testing.T) {
	const size, maxSearches = 1000, 100
	pool := newListedPool(t, poolKinds[0], size)
	servers := pool.service.roster.Listed()
	for _, srv := range servers {
		srv.SetForce(&model.OverrideRecord{})
	}

	search := shortestTime(func() { _ = slices.ContainsFunc(servers, (*server.Server).CompetesForWrites) })
	review := shortestTime(func() {
		for _, srv := range servers {
			pool.service.reviewForce(srv)
		}
	})

	if review > maxSearches*search {
		t.Errorf("the review took as long as %d searches, want at most %d", int(review/search), maxSearches)
	}
}

// shortestTime times several runs, because a busy machine may interrupt any of them.
func shortestTime(run func()) time.Duration {
	const runs = 10
	var times []time.Duration
	for range runs {
		start := time.Now()
		run()
		times = append(times, time.Since(start))
	}
	return slices.Min(times)
}
