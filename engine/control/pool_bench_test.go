package control

import (
	"fmt"
	"log/slog"
	"net/netip"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A listedPool is a loop with one service whose servers come from service discovery. The caller runs its cycles.
type listedPool struct {
	b       testing.TB
	loop    *loop
	service *service
	members []model.DynamicServer
}

// A poolKind is a feature of a virtual server that adds work to the cycle.
type poolKind struct {
	name    string
	declare func(*model.Service)
	isPair  bool
}

var poolKinds = []poolKind{
	{name: "Plain", declare: func(*model.Service) {}},
	{name: "Persistent", declare: func(s *model.Service) { s.Spec.Persistence = time.Hour }},
	{name: "MaxChange", declare: func(s *model.Service) { s.MaxChange = plan.MaxChange{Percent: 10, Within: time.Hour} }},
	{name: "Pair", declare: func(*model.Service) {}, isPair: true},
}

// discardingJournal lets a group of directors run without a state file.
type discardingJournal struct{}

func (discardingJournal) Recall() map[string][]byte { return nil }
func (discardingJournal) Save(string, any)          {}

func newListedPool(b testing.TB, kind poolKind, size int) *listedPool {
	config := listingFarm(1, tcpCheck(0))
	kind.declare(&config.Services[0])

	l := idleLoop(b.Context())
	l.shared.saver = discardingSaver{}
	if kind.isPair {
		l.group = cluster.New(cluster.Options{Name: "a", Log: slog.New(slog.DiscardHandler), Saver: discardingJournal{}})
	}
	l.activate(config)
	l.runCycle()

	p := &listedPool{b: b, loop: l, service: l.serviceAt(0)}
	l.shared.persist(b.Context(), []ipvs.ServiceKey{p.service.key()})
	for n := range size {
		p.members = append(p.members, model.DynamicServer{Addr: poolAddr(n), Name: fmt.Sprint("web-", n), Weight: 1})
	}
	p.list(p.members)
	if len(p.service.entry.Actual.Destinations) != size {
		b.Fatalf("the kernel has %d servers, want %d", len(p.service.entry.Actual.Destinations), size)
	}
	return p
}

// half returns the servers that the benchmarks change. They are the last ones, which a linear search finds last.
func (p *listedPool) half() []model.DynamicServer { return p.members[len(p.members)/2:] }

// list makes service discovery list some servers, and lets the new ones pass their check.
func (p *listedPool) list(members []model.DynamicServer) {
	p.service.listed.Sources()[0].Receive(model.Listing{Members: members}, nil, time.Now())
	p.loop.runCycle()
	p.report(members, check.Pass)
}

// report gives the checks of some servers a result, and runs one cycle for all of them.
func (p *listedPool) report(members []model.DynamicServer, outcome check.Outcome) {
	for _, m := range members {
		p.reportOne(m.Addr, outcome)
	}
	p.loop.runCycle()
}

func (p *listedPool) reportOne(addr netip.AddrPort, outcome check.Outcome) {
	decl := p.service.server(addr).Checks()[0]
	p.loop.monitors.Report(decl, check.Result{Outcome: outcome}, time.Now())
}

// changeHalf makes a change to half of the servers, and runs one cycle for all of them.
func (p *listedPool) changeHalf(change func(model.DynamicServer) error) {
	for _, m := range p.half() {
		if err := change(m); err != nil {
			p.b.Fatal(err)
		}
	}
	p.loop.runCycle()
}

func (p *listedPool) drainHalf() {
	p.changeHalf(func(m model.DynamicServer) error {
		p.loop.overrides.setAdminState(p.service, m.Addr, operatorDrain)
		return nil
	})
}

func (p *listedPool) resumeHalf() {
	p.changeHalf(func(m model.DynamicServer) error {
		p.loop.overrides.resume(p.service, m.Addr, nil, anybody)
		return nil
	})
}

func (p *listedPool) weighHalf(weight int) {
	p.changeHalf(func(m model.DynamicServer) error {
		p.loop.overrides.setWeight(p.service, m.Addr, weight, 0, anybody)
		return nil
	})
}

func (p *listedPool) unlistHalf() { p.list(p.members[:len(p.members)/2]) }

// BenchmarkHalfOfThePool changes half of a pool at once, and changes it back. With ten times the servers, that should
// take little more than ten times as long.
func BenchmarkHalfOfThePool(b *testing.B) {
	changes := []struct {
		name string
		run  func(*listedPool)
	}{
		{"Drain", func(p *listedPool) {
			p.drainHalf()
			p.resumeHalf()
		}},
		{"Weight", func(p *listedPool) {
			p.weighHalf(0)
			p.weighHalf(1)
		}},
		{"Fail", func(p *listedPool) {
			p.report(p.half(), check.Fail)
			p.report(p.half(), check.Pass)
		}},
		{"Unlist", func(p *listedPool) {
			p.unlistHalf()
			p.list(p.members)
		}},
		{"FailAndUnlist", func(p *listedPool) {
			p.report(p.half(), check.Fail)
			p.unlistHalf()
			p.list(p.members)
		}},
		{"DrainAndUnlist", func(p *listedPool) {
			p.drainHalf()
			p.unlistHalf()
			p.list(p.members)
			p.resumeHalf()
		}},
		{"AddAndRemove", func(p *listedPool) {
			p.unlistHalf()
			p.changeHalf(func(m model.DynamicServer) error { return p.loop.overrides.addMember(p.service, m, anybody) })
			p.report(p.half(), check.Pass)
			p.changeHalf(func(m model.DynamicServer) error {
				p.loop.overrides.removeMember(p.service, m.Addr, anybody)
				return nil
			})
			p.list(p.members)
		}},
	}
	for _, kind := range poolKinds {
		for _, change := range changes {
			for _, size := range []int{500, 5000} {
				b.Run(fmt.Sprintf("%s/%s/%d", kind.name, change.name, size), func(b *testing.B) {
					pool := newListedPool(b, kind, size)
					for b.Loop() {
						change.run(pool)
					}
				})
			}
		}
	}
}
