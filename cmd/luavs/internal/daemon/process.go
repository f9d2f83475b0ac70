package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"luavs/cmd/luavs/internal/watch"
	"luavs/cmd/luavs/tuning"
	"luavs/engine"
	"luavs/engine/admin"
	"luavs/engine/hint"
	"luavs/engine/metrics"
	"luavs/engine/outlook"
	"luavs/engine/share"
	"luavs/engine/state"
	"luavs/engine/status"
	"luavs/engine/vrrp"
	"luavs/ipvs/proxy"
	"luavs/luaapi/reload"
)

// process has the parts of the daemon. The virtual addresses end first, then the policies, the engine and
// the store, because each of them uses the next one until its end.
type process struct {
	config     Config
	log        *slog.Logger
	engine     *engine.Engine
	vips       *vrrp.Set
	follower   *vipFollower
	group      *share.Group
	set        *reload.Set
	watcher    *watch.Watcher
	store      *state.Store
	unsaved    unsavedCommands
	listener   net.Listener
	shared     []groupSocket
	scrapes    net.Listener      // for Prometheus; nil for none
	custom     *metrics.Registry // metrics that policies define
	dashboard  *dashboardPort
	api        apiPort
	keys       *admin.Keys // nil without a dashboard and an API
	supervisor *supervisor
	tuner      tuning.Tuner
	proxy      *proxy.Proxy // forwards the traffic; nil if the kernel does
	tell       *os.File     // tells the daemon that hands over to this one when it serves; nil for none
}

// run runs the daemon until ctx ends. Then it waits a short time until all parts have ended.
func (p *process) run(ctx context.Context) error {
	stopSaving := startSaving(p.store, p.log)
	defer stopSaving()
	return p.workWithVIPs(ctx)
}

// workWithVIPs goes on working after ctx has ended, until other directors have taken over.
func (p *process) workWithVIPs(ctx context.Context) error {
	var vips sync.WaitGroup
	defer vips.Wait()
	holding, handOver := context.WithCancel(ctx)
	defer handOver()
	working, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	vips.Go(func() {
		p.vips.Run(holding)
		p.follower.finish()
		stop(context.Cause(holding))
	})
	return p.work(working)
}

// work runs the engine, the policies and the admin socket until ctx ends.
func (p *process) work(ctx context.Context) error {
	requested := ctx
	g, ctx := errgroup.WithContext(ctx)
	running, endEngine := context.WithCancel(context.WithoutCancel(ctx)) // policies use the engine until they end
	defer endEngine()
	g.Go(func() error {
		p.engine.Run(running) // its error only says that the context ended
		return nil
	})
	g.Go(func() error {
		p.group.Run(running)
		return nil
	})
	server := admin.Server{Reload: p.set.Reload, Report: p.engine.Report, Order: p.order, Stream: p.status, Journal: p.engine.Journal(), Keys: p.keys}
	source := metricsSource{status: p.status, set: p.set, custom: p.custom, started: time.Now(), serverTraffic: p.config.ServerMetrics}
	server.Metrics = source.collect
	server.ServiceMetrics = source.ofServices
	server.ReloadNow, server.Postponed = p.set.ReloadNow, p.set.Postponed
	server.RunJob, server.CancelWork = p.engine.RunJob, p.engine.CancelWork
	server.NoteNotifierTest = p.set.NoteNotifierTest
	server.Eval, server.Complete = p.engine.Eval, p.engine.Complete
	g.Go(func() error { return server.Serve(ctx, p.listener) })
	for _, s := range p.shared {
		g.Go(func() error { return server.ServeGroup(ctx, s.listener, s.part) })
	}
	g.Go(func() error { return p.dashboard.serve(ctx, &server) })
	g.Go(func() error { return p.api.serve(ctx, &server) })
	g.Go(func() error { return source.serve(ctx, p.scrapes) })
	g.Go(func() error {
		defer endEngine()
		if err := p.set.Start(ctx); err != nil {
			return err
		}
		g.Go(func() error {
			p.follower.run(ctx)
			return nil
		})
		p.ready(ctx)
		g.Go(func() error { return p.takeOver(ctx) })
		p.set.OnChange(func() {
			p.follower.notify()
			p.watcher.PoliciesChanged()
			p.tellStatus(ctx)
		})
		if p.config.Dataplane == Kernel {
			g.Go(func() error {
				p.watcher.Run(ctx)
				return nil
			})
		}
		g.Go(func() error {
			p.tuner.Run(ctx)
			return nil
		})
		return p.set.Run(ctx)
	})
	g.Go(func() error { return p.reloadOnHangup(ctx) })
	g.Go(func() error { return p.endForAnother(ctx) })
	g.Go(func() error { return p.supervisor.watch(ctx, p.engine.Pass) })
	ended := make(chan error, 1)
	go func() { ended <- g.Wait() }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}
	timeout := time.After(ShutdownTimeout)
	time.AfterFunc(ShutdownTimeout/2, endEngine) // even if scripts still run
	if !errors.Is(context.Cause(ctx), errHandOver) {
		p.supervisor.tell("STOPPING=1") // may take a second
	}
	select {
	case err := <-ended:
		return err
	case <-timeout:
		p.log.Warn("scripts or checks did not stop in time; exiting anyway", "waited", ShutdownTimeout)
	}
	if requested.Err() != nil {
		return requested.Err()
	}
	return context.Cause(ctx)
}

// ready reports that the policies are active.
func (p *process) ready(ctx context.Context) {
	p.log.Info("running")
	p.tellStatus(ctx, "READY=1")
}

// tellStatus sends the supervisor other assignments and a summary of the status.
func (p *process) tellStatus(ctx context.Context, others ...string) {
	if p.supervisor.listens() {
		p.supervisor.tell(append(others, "STATUS="+p.summary(ctx))...)
	}
}

// reloadOnHangup reloads all policies at each SIGHUP. The set logs their mistakes.
func (p *process) reloadOnHangup(ctx context.Context) error {
	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	defer signal.Stop(hangup)
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-hangup:
			p.supervisor.tellReloading()
			p.set.Reload(ctx)
			p.tellStatus(ctx, "READY=1")
		}
	}
}

// describeDirector adds to a status what the engine does not know.
func (p *process) describeDirector(s *status.Status) {
	s.Version, s.Director = p.config.Version, p.config.Director
	s.VIPs, s.Share = p.vips.Status(), p.group.Status()
	s.Host, _ = os.Hostname() // it is only shown
	diagnosis := p.watcher.Diagnosis()
	s.Findings, s.Silenced = diagnosis.Findings, p.config.Silenced
	s.Diagnosing = p.config.Dataplane == Kernel && !diagnosis.Complete
	s.Reported = append(p.ownProblems(s.Now), s.Reported...)
}

// status returns the status of the engine, with what the data plane knows of each virtual server.
func (p *process) status(ctx context.Context) (status.Stream, error) {
	all, err := p.engine.Stream(ctx)
	diagnosis := status.Diagnosis{Findings: all.Findings}
	listeners := sync.OnceValue(hint.ReadListeners)
	return all.With(func(s *engine.ServiceStatus) bool {
		s.ShowBackup(all.VIPs)
		if p.config.Dataplane == Kernel {
			addListenerHints(s, listeners())
			s.Findings = diagnosis.ProblemsOf(s.Name, s.Service)
		} else if p.proxy != nil {
			addProxyTraffic(s, p.proxy)
		}
		return true
	}), err
}

// summary returns the status in one line.
func (p *process) summary(ctx context.Context) string {
	status, err := p.status(ctx)
	if err != nil {
		return err.Error()
	}
	services := 0
	if err := status.Each(func(*engine.PolicyStatus, engine.ServiceStatus) { services++ }); err != nil {
		return err.Error()
	}
	text := fmt.Sprintf("%s, %s", outlook.Count(len(status.Policies), "policy file"), outlook.Count(services, "virtual server"))
	if n := len(status.Problems); n > 0 {
		text += fmt.Sprintf("; %s not applied, see luavs status", outlook.Count(n, "file"))
	}
	return text
}
