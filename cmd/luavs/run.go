package main

import (
	"context"
	"errors"
	"fmt"
	stdlog "log"
	"os"
	"os/signal"
	"syscall"
	"time"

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

// shutdownTimeout is how long the daemon waits for scripts and checks after SIGTERM, before it exits.
const shutdownTimeout = 1500 * time.Millisecond

// runDaemon runs the daemon until SIGTERM or SIGINT. SIGHUP reloads all policies.
func runDaemon(cmd command, args []string, s stdio) error {
	f := newFlags(cmd, s.out)
	dataplane, socket, stateDir, onExit, logging := f.dataplane(), f.listen(), f.state(), f.onExit(), f.log()
	marks, allowed, address, resync, groups, proxyIP := f.pathMarks(), f.allow(), f.metricsAddress(), f.resync(), f.groups(), f.proxyListen()
	header, page, director, readShare := f.proxyProtocol(), f.dashboard(), f.director(), f.share()
	serverTraffic := f.Bool("metrics-servers", false, "add the connections, packets and bytes of each real server to the metrics")
	paths, err := f.paths(args)
	if err != nil {
		return err
	}
	spec, err := readShare()
	if err != nil {
		return err
	}
	tuning.FollowMemoryLimit()
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // it outlives the reader of its log; programs would inherit Ignore
	log, out, err := logging.logger(s.err)
	if err != nil {
		return err
	}
	defer out.end()
	stdlog.SetOutput(libraryLog{out})
	ctx, stop := untilSignal()
	defer stop()
	forwarding := proxyOptions(*proxyIP, *header, log)
	sockets, tell := takeSockets()
	forwarding.Sockets = sockets
	kernel, closeKernel, err := openDataplane(*dataplane, forwarding)
	if err != nil {
		return err
	}
	defer closeKernel()
	release, err := claimDataplane(*dataplane, *marks, log)
	if err != nil {
		return err
	}
	defer release()
	listener, err := admin.Listen(*socket)
	if err != nil {
		return err
	}
	shared, err := groups.listen(*socket)
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	scrapes, err := listenMetrics(*address)
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	store, err := openState(*stateDir, *dataplane, log)
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	page.open(store, log)
	custom := metrics.NewRegistry()
	eng := engine.New(kernel, log)
	eng.UsePathMarks(*marks)
	eng.UseResync(resync.every)
	if store.Lasts() {
		eng.UseKeeper(store)
		eng.Journal().UseKeeper(store.Records("journal"))
	}
	if *onExit == exitFlush && *dataplane != "proxy" { // which ends its services itself
		eng.FlushAtEnd()
	}
	vips := vrrp.NewSet(vrrp.Options{
		Log: log, Journal: eng.Journal(), Keeper: store.Records("yield"), Kernel: kernel, Health: eng.Health,
		Worker: vrrpWorker(*dataplane),
	})
	group := share.New(share.Options{Name: *director, Version: version, Log: log, Journal: eng.Journal(), Keeper: store.Records("share"), Dial: share.DialEtcd})
	traffic, _ := kernel.(*proxy.Proxy)
	d := &process{
		log: log, engine: eng, store: store, listener: listener, shared: shared, scrapes: scrapes, custom: custom, supervisor: newSupervisor(log),
		simulated: *dataplane != "kernel",
		proxy:     traffic,
		tell:      tell,
		vips:      vips,
		group:     group,
		dashboard: page, serverTraffic: *serverTraffic,
		set: reload.New(paths, eng, luaapi.Options{Kernel: kernel, Log: log, Metrics: custom, Allow: permissions(allowed), Store: store, VIPs: vips, Group: group, Share: spec}),
	}
	log.Info("starting", "version", versionText(), "policies", paths, "dataplane", *dataplane, "socket", *socket, "state", store)
	err = d.run(ctx)
	if errors.Is(err, errHandOver) {
		return handOver(traffic, d.supervisor, log)
	}
	if !errors.Is(err, context.Canceled) {
		return err // without lines of the policy, which may contain passwords: this goes to the journal
	}
	log.Info("stopped; "+exitSummary(*dataplane, *onExit), "reason", context.Cause(ctx))
	return nil
}

// reloadDaemon makes the daemon reload its policies, and prints their mistakes.
func reloadDaemon(cmd command, args []string, s stdio) error {
	f := newFlags(cmd, s.out)
	socket := f.listen()
	if err := f.noArgs(args); err != nil {
		return err
	}
	if err := admin.NewClient(*socket).Reload(context.Background()); err != nil {
		return err
	}
	fmt.Fprintln(s.out, "reloaded")
	return nil
}
