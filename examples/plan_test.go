package examples

import (
	"context"
	"log/slog"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/control"
	"luavs/engine/control/request"
	"luavs/engine/health/datapath"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/plan"
	"luavs/luaapi/reload"
)

// standIn is a healthy server for every check, and a registry for every source.
type standIn struct{ port uint16 }

func (standIn) Check(context.Context, check.Target) check.Result {
	return check.Result{Outcome: check.Pass}
}

func (s standIn) List(context.Context) (model.Listing, error) {
	member := func(host byte) model.DynamicServer {
		return model.DynamicServer{Addr: netip.AddrPortFrom(netip.AddrFrom4([4]byte{198, 51, 100, host}), s.port), Weight: 1}
	}
	backup, draining := member(3), member(4)
	backup.Tags, _ = model.NewTags(map[string]any{"tier": 1})
	draining.AdminState = model.AdminDrain
	return model.Listing{Members: []model.DynamicServer{member(1), member(2), backup, draining}}, nil
}

// isolated returns the config of an example without what a plan cannot foresee or a test must not reach: its jobs
// and handlers, its servers and its registries.
func isolated(p *reload.Policy) config.Config {
	c := p.Config()
	c.Jobs, c.Observer, c.Tracks = nil, nil, nil
	for _, w := range c.Windows {
		w.Follow = nil
	}
	healthy := func(s model.Server) model.Server {
		s.Checks = slices.Clone(s.Checks)
		for i := range s.Checks {
			s.Checks[i].Probe = standIn{}
		}
		return s
	}
	for i := range c.Services {
		s := &c.Services[i]
		if s.Observe != nil && s.Observe.Port != nil {
			s.Observe.Port.Probe = standIn{}
		}
		for j := range s.Servers {
			s.Servers[j] = healthy(s.Servers[j])
		}
		for j, d := range s.Sources {
			s.Sources[j] = model.Discovery{ID: d.ID, Source: standIn{s.Spec.Addr.Port()}, Every: time.Minute, Timeout: time.Second}
		}
		if join := s.Join; join != nil {
			s.Join = func(m model.DynamicServer) (model.Server, error) {
				joined, err := join(m)
				return healthy(joined), err
			}
		}
	}
	return c
}

// A director is the engine with an example, in virtual time.
type director struct {
	*testing.T
	engine *control.Engine
	kernel *ipvs.Memory
	config config.Config
}

// settleTime outlasts the slow starts, hold-downs and steps of max_change of all examples.
const settleTime = 3 * time.Minute

// plan returns what luavs plan --probe would change now.
func (d director) plan() []plan.Step {
	d.Helper()
	status, err := d.engine.Status(d.Context())
	if err != nil {
		d.Fatal(err)
	}
	running, err := control.RunningOf(status)
	if err != nil {
		d.Fatal(err)
	}
	have, _ := d.kernel.Table()
	steps, err := control.Previewer{Sysctls: hostcheck.ReadSysctls(d.kernel), Probe: true, Running: running}.Preview(d.Context(), d.config, have)
	if err != nil {
		d.Fatal(err)
	}
	return append(datapath.PreviewPaths(have, datapath.DefaultFWMarks, d.config), steps...)
}

// expectAgreement lets the daemon settle, after which the plan must find nothing to change.
func (d director) expectAgreement(when string) {
	d.Helper()
	time.Sleep(settleTime)
	if steps := d.plan(); len(steps) > 0 {
		d.Errorf("%s, the daemon has\n%s\nbut the plan would change it:\n%s", when, d.kernel, strings.Join(plan.StepLines(steps), "\n"))
	}
}

func TestThePlanAgreesWithTheDaemon(t *testing.T) {
	servertest.Slow(t)
	for _, file := range policyFiles(t) {
		t.Run(filepath.Dir(file), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := director{T: t, kernel: ipvs.NewMemory(), config: isolated(loadExample(t, file))}
				for _, w := range d.config.Windows { // days pass faster while no checks run
					_, start := w.At(time.Now())
					time.Sleep(time.Until(start) - 2*settleTime)
				}
				d.engine = control.New(control.Options{Kernel: d.kernel, Log: slog.New(slog.DiscardHandler), Simulated: true})
				ctx, stop := context.WithCancel(t.Context())
				var running sync.WaitGroup
				running.Go(func() { d.engine.Run(ctx) })
				defer running.Wait()
				defer stop()

				d.expectStart()
				d.expectAgreementInWindows()
				d.expectAgreementAfterCommands()
			})
		})
	}
}

// expectStart compares the plan for an empty kernel with what the daemon makes of that.
func (d director) expectStart() {
	planned := ipvs.NewMemory()
	ipvstest.MustApply(d.T, planned, d.plan())
	if err := d.engine.Load(d.Context(), d.config); err != nil {
		d.Fatal(err)
	}
	d.expectAgreement("after the start")
	if planned.String() != d.kernel.String() {
		d.Errorf("the plan was\n%s\nbut the daemon has\n%s", planned, d.kernel)
	}
}

func (d director) expectAgreementInWindows() {
	for _, w := range d.config.Windows {
		if active, start := w.At(time.Now()); !active {
			time.Sleep(time.Until(start))
		}
		d.expectAgreement("in window " + w.Name)
	}
}

func (d director) expectAgreementAfterCommands() {
	for _, s := range d.config.Services {
		if len(s.Servers) == 0 {
			continue
		}
		first, last := s.Servers[0].Destination.Addr, s.Servers[len(s.Servers)-1].Destination.Addr
		for _, o := range []request.Command{
			{Do: request.DoWeight, Server: last.String(), Weight: new(7)},
			{Do: request.DoMaintenance, Server: first.String(), Keep: "0"},
		} {
			o.Service = s.Spec.ServiceKey.String()
			if _, err := d.engine.Command(d.Context(), o.From("")); err != nil {
				d.Fatal(err)
			}
			d.expectAgreement("after " + o.Do)
		}
	}
}
