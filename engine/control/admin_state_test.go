package control

import (
	"context"
	"log/slog"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/config"
	"luavs/engine/control/operator"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// idlePool returns a loop that does not run, and its only service, whose servers are all in rotation.
func idlePool(t testing.TB, size int) (*loop, *service) {
	l := idleLoop(t.Context())
	l.activate(poolConfig(size))
	l.runCycle()
	return l, l.services.declared[ipvstest.VIP(1)]
}

var anybody override.Author

var operatorDrain = model.AdminState{Kind: model.AdminDrain, Owner: model.OwnerOperator}

func TestMarksTakeEffectInTheNextCycleWhileADecisionIsPending(t *testing.T) {
	l, s := idlePool(t, 2*model.IndexFrom)
	s.deciding = true

	l.overrides.setAdminState(s, poolAddr(1), operatorDrain)
	l.runCycle()

	if plan.HasWeight(s.entry.Actual, poolAddr(1)) {
		t.Error("the drained server has a weight in the kernel, want none")
	}
	if !plan.HasWeight(s.entry.Actual, poolAddr(2)) {
		t.Error("another server has no weight in the kernel, want it to stay in rotation")
	}
}

func TestAServerThatWasJustMarkedDoesNotCountForTheQuorum(t *testing.T) {
	l, s := idlePool(t, 3)

	l.overrides.setAdminState(s, poolAddr(0), operatorDrain)

	if got := s.currentSupply().totalWeight; got != 2 {
		t.Errorf("remaining weight: got %d, want 2", got)
	}
}

func TestSettingTheSameWeightRequestsNoDecision(t *testing.T) {
	l, s := idlePool(t, 3)

	l.overrides.setWeight(s, poolAddr(0), 1, 0, anybody)

	if s.pending.has(stepDecide) {
		t.Error("a decision is pending, want none")
	}
}

func keepListedNames(s *model.Service) {
	s.Join = func(m model.DynamicServer) (model.Server, error) {
		srv, err := listingFarm(1, tcpCheck(0)).Services[0].Join(m)
		srv.Name = m.Name
		return srv, err
	}
}

// absentServers is a directory that needs no running loop.
type absentServers struct {
	operator.Directory
	of *service
}

func (d absentServers) Servers(_ context.Context, wanted operator.Filter) ([]operator.Target, error) {
	return absentTargets(d.of, wanted), nil
}

func TestOnlyAnOperatorsWeightWaitsForAnAbsentServer(t *testing.T) {
	for name, tt := range map[string]struct {
		owner     model.Owner
		meanwhile *request.Command
		returnsAs string
		want      int
	}{
		"of an operator":    {model.OwnerOperator, nil, "web-0", 0},
		"of the policy":     {model.OwnerPolicy, nil, "web-0", 1},
		"of another server": {model.OwnerOperator, nil, "other", 1},
		"reset meanwhile":   {model.OwnerOperator, &request.Command{Do: request.DoWeight, Reset: true}, "web-0", 1},
		"changed meanwhile": {model.OwnerOperator, &request.Command{Do: request.DoWeight, Percent: new(300.0)}, "web-0", 3},
	} {
		p := newListedPool(t, poolKind{declare: keepListedNames}, 2)
		p.loop.overrides.setWeight(p.service, poolAddr(0), 0, 0, override.Author{Owner: tt.owner})
		p.list(p.members[1:])

		if o := tt.meanwhile; o != nil {
			run := newCommandRun(operator.Command{Submission: o.From("")})
			run.Server = "web-0"
			targets, err := run.Targets(t.Context(), absentServers{of: p.service})
			must(t, err)
			must(t, run.apply(&commandTarget{Target: targets[0], loop: &policyLoop{loop: p.loop}}))
		}
		p.members[0].Name = tt.returnsAs
		p.list(p.members)

		if got := p.service.server(poolAddr(0)).Weight(); got != tt.want {
			t.Errorf("a weight %s: got %d after the return, want %d", name, got, tt.want)
		}
	}
}

func TestADroppedServerThatStillGetsClientsIsNotAbsent(t *testing.T) {
	limit := func(s *model.Service) { s.MaxChange = plan.MaxChange{Servers: 1, Within: time.Hour} }
	p := newListedPool(t, poolKind{declare: limit}, 3)
	for _, m := range p.members {
		p.loop.overrides.setWeight(p.service, m.Addr, 7, 0, override.Author{Owner: model.OwnerOperator})
	}

	p.list(p.members[:1])

	kept := p.service.postponed()[0].Addr
	targets := absentTargets(p.service, func(netip.AddrPort, string) bool { return true })
	if len(targets) != 1 || targets[0].Address == kept {
		t.Errorf("got %d absent targets, want only the one that has left rotation", len(targets))
	}
}

func TestALargePoolFindsItsServersAfterAReload(t *testing.T) {
	const size = 2 * model.IndexFrom
	l, s := idlePool(t, size)
	if s.server(poolAddr(size)) != nil {
		t.Fatal("found a server that is not declared yet")
	}

	l.activate(poolConfig(size + 1))

	if s.server(poolAddr(size)) == nil {
		t.Error("the server that the reload has added was not found")
	}
}

func TestAListedMarkEndsWhenThePolicyDeclaresItsServer(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			kernel, saved := ipvs.NewMemory(), newMemorySaver()
			start := func() (*Engine, func()) {
				e := New(Options{Kernel: kernel, Log: slog.New(slog.DiscardHandler), Services: saved})
				return e, startEngine(t, e)
			}
			discovering := farms(1)
			web := &discovering.Services[0]
			b := web.Servers[1]
			web.Servers = web.Servers[:1]
			web.Join = func(model.DynamicServer) (model.Server, error) { return b, nil }
			listed := model.DynamicServer{Addr: b.Destination.Addr, Weight: b.Destination.Weight, AdminState: model.AdminMaintenance}
			web.Sources = []model.Discovery{{ID: "registry", Source: sourceOf(listed), Every: time.Minute, Timeout: time.Second}}
			e, stop := start()
			mustLoad(t, e, discovering)
			advance(5 * time.Second)
			expectTable(t, kernel, "1 wrr: 1=1")

			if restarts {
				stop()
				e, _ = start()
			}
			mustLoad(t, e, farms(1))
			advance(5 * time.Second)

			expectTable(t, kernel, "1 wrr: 1=1 2=3")
		})
	}
}

func TestAResumeOverridesTheListedMarkOfARemovedServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kernel, saved := ipvs.NewMemory(), newMemorySaver()
		start := func() (*Engine, func()) {
			e := New(Options{Kernel: kernel, Log: slog.New(slog.DiscardHandler), Services: saved})
			return e, startEngine(t, e)
		}
		b := farms(1).Services[0].Servers[1]
		b.Drain = time.Hour
		config := func(sources ...model.Discovery) config.Config {
			c := farms(1)
			web := &c.Services[0]
			web.Spec.Persistence = time.Hour
			web.Servers = web.Servers[:1]
			web.Join = func(model.DynamicServer) (model.Server, error) { return b, nil }
			web.Sources = sources
			return c
		}
		listed := model.DynamicServer{Addr: b.Destination.Addr, Weight: b.Destination.Weight}
		registry := func() model.Discovery {
			return model.Discovery{ID: "registry", Source: sourceOf(listed), Every: time.Minute, Timeout: time.Second}
		}
		e, stop := start()
		mustLoad(t, e, config(registry()))
		advance(5 * time.Second)
		must(t, kernel.SetConnections(ipvstest.VIP(1), listed.Addr, 1, 0))
		listed.AdminState = model.AdminDrain
		mustLoad(t, e, config(registry()))
		advance(5 * time.Second)
		stop()
		e, _ = start()
		mustLoad(t, e, config())
		advance(5 * time.Second)

		resumed, err := e.Command(t.Context(), request.Command{Do: request.DoResume, Server: listed.Addr.String()}.From(""))

		if err != nil || len(resumed) != 1 || !resumed[0].Removed {
			t.Errorf("got %+v and the error %v, want the removed server", resumed, err)
		}
	})
}
