package daemon

import (
	"context"
	"errors"
	stdlog "log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"luavs/cmd/luavs/internal/watch"
	"luavs/cmd/luavs/tuning"
	"luavs/engine"
	"luavs/engine/admin"
	"luavs/engine/metrics"
	"luavs/engine/share"
	"luavs/engine/vrrp"
	"luavs/ipvs/proxy"
	"luavs/luaapi"
	"luavs/luaapi/reload"
)

// ShutdownTimeout is how long the daemon waits for scripts and checks after SIGTERM, before it exits.
const ShutdownTimeout = 1500 * time.Millisecond

// Run runs the daemon until ctx is cancelled, and then returns nil. SIGHUP reloads all policies.
func Run(ctx context.Context, c Config) error {
	tuning.FollowMemoryLimit()
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // it outlives the reader of its log; programs would inherit Ignore
	log, out := c.Log.logger()
	defer out.end()
	stdlog.SetOutput(libraryLog{out})

	forwarding := proxyOptions(c.ProxyListen, c.ProxyProtocol, log)
	sockets, tell := takeSockets()
	forwarding.Sockets = sockets
	kernel, closeKernel, err := c.Dataplane.Open(c.OpenKernel, forwarding)
	if err != nil {
		return err
	}
	defer closeKernel()
	if err := applyPackageSettings(kernel); err != nil {
		return err
	}
	release, err := c.Dataplane.claim(c.PathMarks, log)
	if err != nil {
		return err
	}
	defer release()

	p := &process{config: c, log: log, tell: tell, supervisor: newSupervisor(log)}
	p.listener, err = admin.Listen(c.Socket)
	if err != nil {
		return err
	}
	if err := p.open(); err != nil {
		return errors.Join(err, p.listener.Close())
	}
	p.assemble(kernel)

	log.Info("starting", "version", c.Build, "policies", c.Policies, "dataplane", string(c.Dataplane), "socket", c.Socket, "state", p.store)
	err = p.run(ctx)
	if errors.Is(err, errHandOver) {
		return handOver(p.proxy, p.supervisor, log)
	}
	if !errors.Is(err, context.Canceled) {
		return err // without lines of the policy, which may contain passwords: this goes to the system log
	}
	log.Info("stopped; "+exitSummary(c.Dataplane, c.OnExit), "reason", context.Cause(ctx))
	return nil
}

// open opens the optional listeners and the state file.
func (p *process) open() (err error) {
	p.shared, err = listenGroups(p.config)
	if err != nil {
		return err
	}
	p.scrapes, err = listenMetrics(p.config.MetricsAddr)
	if err != nil {
		return err
	}
	p.api, err = openAPI(p.config.API)
	if err != nil {
		return err
	}
	p.store, err = openState(p.config.StateDir, p.config.Dataplane, p.log)
	if err != nil {
		return err
	}
	p.dashboard = openDashboard(p.config.Dashboard, p.log)
	p.keys = p.openKeys()
	return nil
}

// assemble creates the parts of the daemon. It starts none of them.
func (p *process) assemble(kernel luaapi.Kernel) {
	c := p.config
	p.proxy, _ = kernel.(*proxy.Proxy)
	p.custom = metrics.NewRegistry()
	p.engine = engine.New(kernel, p.log)
	p.engine.UsePathMarks(c.PathMarks)
	p.engine.UseResync(c.Resync)
	p.engine.UseDirector(p.describeDirector)
	if p.store.Lasts() {
		p.engine.UseKeeper(p.store)
		p.engine.Journal().UseKeeper(p.store.Records("journal"))
		p.engine.UseJobKeeper(p.store.Records("jobs"))
		p.engine.UseProblemKeeper(p.store.Records("problems"))
		noteLosses(p.store, p.engine.Journal())
	}
	if c.OnExit == Flush && c.Dataplane != Proxy { // the proxy closes its services itself
		p.engine.FlushAtEnd()
	}
	p.vips = vrrp.NewSet(vrrp.Options{
		Log: p.log, Journal: p.engine.Journal(), Keeper: p.store.Records("yield"), Claims: p.store.Records("claim"),
		Peers: p.store.Records("peer"), Kernel: kernel, Health: p.engine.Health, Worker: vrrpWorker(c.Dataplane),
		WithdrawAtEnd: c.OnExit == Flush,
	})
	p.follower = newVIPFollower(p.engine, p.vips.Status)
	p.vips.Changed = p.follower.notify
	p.group = share.New(share.Options{
		Log: p.log, Journal: p.engine.Journal(), Keeper: p.store.Records("share"),
		Name: c.Director, Version: c.Version, Dial: share.DialEtcd,
	})
	p.watcher = watch.New(watch.Options{
		Log: p.log, Keeper: p.store.Records("diagnosis"), Director: c.Director, Silenced: c.Silenced,
		Services: p.engine.Forwarding, VIPs: p.vips.Status, Table: kernel, Host: &watch.LocalHost{},
	})
	p.set = reload.New(c.Policies, p.engine, luaapi.Options{
		Kernel: kernel, Log: p.log, Metrics: p.custom, Allow: c.Allow,
		Store: p.store, VIPs: p.vips, Group: p.group, Share: c.Share,
	})
	if c.NoWatch {
		p.set.IgnoreChanges()
	}
}
