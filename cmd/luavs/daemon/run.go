package daemon

import (
	"context"
	"errors"
	stdlog "log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"luavs/cmd/luavs/doctor/watch"
	"luavs/engine/control"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/health/monitor"
	"luavs/engine/status/assess"
	"luavs/internal/metrics"
	"luavs/ipvs/proxy"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/reload"
)

// ShutdownTimeout is how long the daemon waits for scripts and checks after SIGTERM, before it exits. Lua code is
// cancelled after half of it, which must leave the handlers of the event stop their full second.
const ShutdownTimeout = 2500 * time.Millisecond

// Run runs the daemon until ctx is cancelled, and then returns nil. SIGHUP reloads all policies.
func Run(ctx context.Context, c Config) error {
	followMemoryLimit()
	// Without a handler for SIGPIPE, the daemon would die when the program that reads its log exits. signal.Ignore
	// would prevent that too, but child processes would inherit the ignored signal.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	// SIGHUP is caught for the life of the process, because it would end one that is starting, stopping or handing over.
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	c.Log.dataplane = c.Dataplane
	log, out := c.Log.logger()
	defer out.close()
	stdlog.SetOutput(libraryLog{out})

	old := findPredecessor()
	options := proxyOptions(c, log)
	options.Sockets = old.sockets
	options.AwaitsConnections = old.connections != nil
	kernel, closeKernel, err := c.Dataplane.Open(c.OpenKernel, options)
	if err != nil {
		return err
	}
	defer closeKernel()
	defer out.bePatient()
	if err := PrepareSimulation(kernel); err != nil {
		return err
	}
	unlock, err := lock(c, log)
	if err != nil {
		return err
	}
	defer unlock()

	p := &process{config: c, log: log, predecessor: old, hangups: hangups, unlock: unlock, supervisor: newSupervisor(log)}
	if err := p.open(ctx); err != nil {
		return err
	}
	p.assemble(kernel)

	log.Info("starting", "version", c.Build, "policies", c.Policies, "dataplane", string(c.Dataplane),
		"socket", c.Socket, "state", p.store)
	err = p.run(ctx)
	if !errors.Is(err, context.Canceled) {
		// The error is returned as it is, without the lines of the policy that other commands quote. It goes to the
		// system log, and those lines may contain passwords.
		return err
	}
	log.Info("stopped; "+exitSummary(c.Dataplane, c.OnExit), "reason", context.Cause(ctx))
	return nil
}

// open opens the ports and the saved state. Clients can be served without any of them, so it fails only for a flag that
// can never work, or if another daemon is using the admin socket or the state.
func (p *process) open(ctx context.Context) error {
	if err := errors.Join(p.config.API.Validate(), validateMetricsAddr(p.config.MetricsAddr)); err != nil {
		return err
	}
	if err := p.openAdminSocket(); err != nil {
		return err
	}
	if err := p.openState(ctx); err != nil {
		p.ports.admin.close()
		return err
	}
	p.recordCrashes()
	p.openOptionalPorts()
	p.keys = p.openKeys()
	return nil
}

// assemble creates the parts of the daemon. It starts none of them.
func (p *process) assemble(kernel host.Kernel) {
	c := p.config
	p.proxy, _ = kernel.(*proxy.Proxy)
	p.customMetrics = metrics.NewRegistry()
	inherited := p.predecessor.state(p.log)
	p.engine = p.newEngine(kernel, inherited)

	p.vips = vrrp.NewSet(vrrp.Options{
		Log:           p.log,
		History:       p.engine.History(),
		Saver:         p.store.Records("yield"),
		Claims:        p.store.Records("claim"),
		Peers:         p.store.Records("peer"),
		Kernel:        kernel,
		Health:        p.engine.Health,
		Worker:        vrrpWorker(c),
		Forwarder:     c.forwarder(),
		WithdrawAtEnd: c.OnExit == Flush,
	})
	if p.predecessor.exists() {
		p.inherit(inherited)
	}

	p.group = cluster.New(cluster.Options{
		Log:     p.log,
		History: p.engine.History(),
		Saver:   p.store.Records("share"),
		Name:    c.Director,
		Version: c.Version,
		Dial:    p.surroundings.dialEtcd(),
		Host:    p.surroundings.Network.Host,
		VIPsOf:  func(service string) []string { return assess.ReportKeysOf(p.vips.Status(), service) },
	})
	p.vipFollower = newVIPFollower(p.engine, p.group, p.vips.Status)
	if c.ProxyVIPs {
		p.vipFollower.lost = &lostVIPs{disconnect: p.proxy.Disconnect}
	}

	p.diagnoser = watch.New(watch.Options{
		Log:      p.log,
		Saver:    p.store.Records("diagnosis"),
		Director: c.Director,
		Silenced: c.Silenced,
		Services: p.engine.Forwarding,
		VIPs:     p.vips.Status,
		Table:    kernel,
		Host:     &watch.LocalHost{},
	})
	p.offerReporter = newOfferReporter(p.engine, p.group, p.vipsForPeers, p.obstacles())
	p.vips.Changed = func() {
		p.vipFollower.notify()
		p.offerReporter.notify()
	}

	options := c.Dataplane.PolicyOptions(kernel, c.Allow)
	options.Log = p.log
	options.Metrics = p.customMetrics
	options.Store = p.store
	options.VIPs = p.vips
	options.Group = p.group
	options.Share = c.Share
	options.Started = time.Now()
	p.surroundings.applyTo(&options)
	p.policies = reload.New(c.Policies, p.engine, options)
	if c.NoWatch {
		p.policies.IgnoreChanges()
	}
}

// newEngine returns an engine that saves its state in the store, unless that is only in memory. Under the proxy, it
// always keeps the state of the virtual servers for a successor.
func (p *process) newEngine(kernel host.Kernel, inherited handOverState) *control.Engine {
	options := control.Options{
		Kernel:  kernel,
		Log:     p.log,
		Store:   p.store,
		FWMarks: p.config.PathMarks,
		Resync:  p.config.Resync,
		// The proxy needs no flush, because it closes its services itself.
		FlushAtEnd:       p.config.OnExit == Flush && p.config.Dataplane != Proxy,
		Simulated:        p.surroundings.areSimulated(),
		DescribeDirector: p.describeDirector,
		// These two parts need the engine, so they are created after it.
		VIPs:      func() []vrrp.Status { return p.vips.Status() },
		Obstacles: func() map[string]string { return p.obstacles().unforwarded() },
	}
	if p.proxy != nil {
		p.services = newServiceSaver(p.store, inherited.Services)
		options.Services = p.services
		options.Boot = monitor.BootID()
	}
	e := control.New(options)
	if p.store.Lasts() {
		recordLosses(p.store, e.History())
	}
	return e
}

func (p *process) obstacles() obstacleFinder {
	return obstacleFinder{proxyListen: p.config.ProxyListen, diagnosis: p.diagnoser.Diagnosis}
}
