package simulate

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"luavs/checks/check"
	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/daemon"
	"luavs/engine/control/request"
	"luavs/engine/health/datapath"
	"luavs/engine/model/problem"
	"luavs/engine/store"
	"luavs/ipvs/plan"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/alertlib"
)

// A process is one run of the daemon on a director.
//
// A goroutine cannot be killed, so a killed process is stopped in the usual way. The story ignores all that it logs, calls
// and gets wrong meanwhile.
type process struct {
	*director
	daemon.Parts
	admin *api.Server
	store *store.Store
	run   func(context.Context) error

	// ctx ends when the daemon is told to stop, or fails. alive ends when it is killed.
	ctx, alive     context.Context
	terminate, die context.CancelFunc

	// exited is closed once err is set.
	exited chan struct{}
	err    error

	tasks     sync.WaitGroup
	reporting sync.Map // by reporter
}

// newProcess assembles a daemon with what the director has saved.
func newProcess(d *director) (*process, error) {
	p := &process{director: d, exited: make(chan struct{})}
	p.alive, p.die = context.WithCancel(d.lifetime)
	p.ctx, p.terminate = context.WithCancel(p.alive)
	log := slog.New(logHandler{d, p})
	p.store = d.disk.Open(log)
	if err := d.flushStore(p.store); err != nil {
		return nil, err
	}

	test := &daemon.PolicyTest{
		Files: &d.files, Store: p.store, IsAlone: d.pair == nil, Seed: uint64(d.index + 1), Alive: p.alive,
		Failed: p.noteFailed, Full: func(why error) { p.fault(why.Error()) }, VIPsChanged: d.noteVIPs,
	}
	surroundings := daemon.Surroundings{Mocks: d.mocks(p), ComparesPeers: true, Test: test}
	surroundings.Mocks.Simulate, surroundings.Mocks.Witness = p.simulate, p.hooks()
	var kernel host.Kernel = d.kernel
	if d.pair != nil {
		kernel, surroundings.Network.Host = connectedKernel{d.kernel, d.port}, peerHost{d.pair.peers.Host(netip.Addr{}), d}
	}
	config := daemon.Config{
		Director: d.name, NoWatch: true, Allow: d.allow,
		Dataplane: daemon.Memory, PathMarks: datapath.DefaultFWMarks, Resync: plan.ResyncEvery,
	}

	var err error
	p.admin, p.run, err = daemon.Simulate(config, surroundings, kernel, log)
	p.Parts = test.Parts
	return p, err
}

// start runs the daemon, and returns the errors of its policies once the others are active.
func (p *process) start() error {
	go func() {
		defer close(p.exited)
		p.err = p.run(p.ctx)
		p.terminate()
		p.tasks.Wait()
	}()
	err := p.Policies.ReloadChanged(p.ctx)
	if p.ctx.Err() == nil {
		return err
	}
	p.awaitExit()
	return p.err
}

func (p *process) runStopHandlers() {
	ctx, cancel := context.WithTimeout(p.ctx, time.Second)
	defer cancel()
	for _, active := range p.policies() {
		active.Stop(ctx)
	}
}

// kill does nothing for a nil process, and neither does awaitExit.
func (p *process) kill() {
	if p != nil {
		p.die()
	}
}

func (p *process) awaitExit() {
	if p != nil {
		<-p.exited
	}
}

// isKilled is false for a nil process, which stands for the test itself.
func (p *process) isKilled() bool { return p != nil && p.alive.Err() != nil }

// label returns a line of the timeline with the name of the director, if there is one that has a name.
func (p *process) label(line string) string {
	if p == nil || p.name == "" {
		return line
	}
	return p.name + ": " + line
}

func (p *process) fault(text string) {
	if !p.isKilled() {
		p.timeline.fault(text)
	}
}

func (p *process) failure(text string) {
	if !p.isKilled() {
		p.timeline.failure(text)
	}
}

// noteFailed implements [policy.Options.Failed]. A failed delivery is retried, so it does not fail the test.
func (p *process) noteFailed(name problem.Name, what string, err error) {
	_, isLuaError := errors.AsType[*vm.Error](err)
	if isLuaError || name != problem.NotifierFailed {
		p.failure(what + ": " + err.Error())
	} else if errors.Is(err, alertlib.ErrInvalidBody) {
		p.remark("%s has sent nothing: %v", what, err)
	}
}

// hooks returns those of the site, if it has any.
func (p *process) hooks() *host.SimulationHooks {
	if p.witness == nil {
		return nil
	}
	hooks := *p.witness
	hooks.Bug = func(err error) {
		if !p.isKilled() {
			p.witness.Bug(err)
		}
	}
	return &hooks
}

// A reporter identifies the reports to one check.ttl.
type reporter struct {
	service, server, check string
	every                  time.Duration
}

// reportFor sends reports to a check.ttl while its server is well, and the story sends none itself.
func (p *process) reportFor(r request.Report, every time.Duration) {
	addr, err := netip.ParseAddrPort(r.Server)
	if _, begun := p.reporting.LoadOrStore(reporter{r.Service, r.Server, r.Check, every}, true); begun || err != nil {
		return
	}
	p.tasks.Go(func() {
		for pause := time.Millisecond; (check.Reply{After: pause}).Await(p.ctx) == nil; pause = every {
			if b := p.behaviourAt(addr); b.isHealthy() && !b.isReportedByTest && !p.cannotReach(addr) {
				p.Engine.Report(p.ctx, r) // it fails if the server is gone
			}
		}
	})
}
