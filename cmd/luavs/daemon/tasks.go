package daemon

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
)

// A task is a part of the daemon that runs in its own goroutine until its context is cancelled. An error from any task
// stops the daemon. A task that has nothing to do may return nil early.
type task func(context.Context) error

// withoutError turns a function that has no result into a task. When the function returns, the daemon keeps running.
func withoutError(run func(context.Context)) task {
	return func(ctx context.Context) error {
		run(ctx)
		return nil
	}
}

func startTasks(ctx context.Context, group *errgroup.Group, tasks ...task) {
	for _, run := range tasks {
		group.Go(func() error { return run(ctx) })
	}
}

// run runs the daemon until ctx is cancelled or a task fails. The cancellation first lets the work of policies with
// reload_grace finish, and then reaches only the VIPs. Everything else keeps working until they are released and the
// remaining work has finished, so that clients are served until another director has taken over. In an upgrade of the
// proxy, it is the VIPs that outlast everything else.
func (p *process) run(ctx context.Context) error {
	stopSaving := startSaving(p.store, p.log)

	// isOrderly is true once a stop has waited for running work, and no second signal has ended that wait.
	var isOrderly atomic.Bool
	var vips sync.WaitGroup
	vipCtx, releaseVIPs := context.WithCancelCause(context.WithoutCancel(ctx))
	vips.Go(func() {
		select {
		case <-ctx.Done():
			p.isStopping.Store(true)
			wasInterrupted := p.finishWork(vipCtx, model.BeforeFailover)
			isOrderly.Store(!wasInterrupted)
			if p.proxy != nil {
				p.proxy.BeginStop()
			}
			releaseVIPs(context.Cause(ctx))
		case <-vipCtx.Done():
		}
	})

	workCtx, stopWork := context.WithCancelCause(context.WithoutCancel(ctx))
	vips.Go(func() {
		p.awaitTakeOver(vipCtx)
		p.vips.Run(vipCtx)
		p.vipFollower.finish()
		if isOrderly.Load() {
			// This includes the handlers of the event backup, which releasing the VIPs has started.
			p.finishWork(workCtx, stageAfterRelease(p.vips.Status(), p.group.Elects()))
		}
		stopWork(context.Cause(vipCtx))
	})
	stopVIPs := func(cause error) {
		releaseVIPs(cause)
		vips.Wait()
	}

	err := p.work(workCtx)
	if errors.Is(err, errHandOver) {
		// The successor needs the saved state and the lock.
		stopSaving()
		p.unlock()
		return p.handOver(ctx, stopVIPs)
	}
	stopVIPs(nil)
	stopSaving()
	return err
}

// work runs all tasks until ctx is cancelled or one of them fails. It then waits at most ShutdownTimeout for the
// others.
func (p *process) work(ctx context.Context) error {
	group, groupCtx := errgroup.WithContext(ctx)

	// Policies use the engine until they have stopped, so the engine has a context that outlives theirs.
	engineCtx, stopEngine := context.WithCancel(context.WithoutCancel(ctx))
	defer stopEngine()

	startTasks(engineCtx, group, p.engineTasks()...)
	startTasks(groupCtx, group, p.controlTasks()...)
	group.Go(func() error {
		defer stopEngine()
		return p.runPolicies(groupCtx, group)
	})

	stopped := make(chan error, 1)
	go func() { stopped <- group.Wait() }()
	select {
	case err := <-stopped:
		return err
	case <-groupCtx.Done():
	}

	// Notifying the service manager may take a second, so the deadline starts first. The engine normally stops after
	// the policies. If their Lua code hangs, it is stopped after half of the time anyway, so that it can finish within
	// the other half.
	deadline := time.After(ShutdownTimeout)
	time.AfterFunc(ShutdownTimeout/2, stopEngine)
	cause := context.Cause(groupCtx)
	if !errors.Is(cause, errHandOver) {
		p.supervisor.notify("STOPPING=1")
	}
	select {
	case err := <-stopped:
		return err
	case <-deadline:
		p.log.Warn("scripts or checks did not stop in time; exiting anyway", "waited", ShutdownTimeout)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return cause
}

// engineTasks returns the tasks that policies depend on. They return only when they are cancelled, which is not an
// error of the daemon.
func (p *process) engineTasks() []task {
	return []task{
		withoutError(func(ctx context.Context) { p.engine.Run(ctx) }),
		withoutError(func(ctx context.Context) { p.group.Run(ctx) }),
	}
}

// controlTasks returns the tasks through which operators, monitoring and the service manager reach the daemon. They run
// from the start, while the policies are still loading.
func (p *process) controlTasks() []task {
	if p.surroundings.areSimulated() {
		return nil
	}
	collector := p.newMetricsSource()
	server := p.newAdminServer(collector)

	return append(p.portTasks(server, collector),
		withoutError(func(ctx context.Context) { p.prerequisites.run(ctx, p.config) }),
		p.reloadOnHangup,
		p.awaitHandOver,
	)
}

// activeTasks returns the tasks that start once the policies are active.
func (p *process) activeTasks() []task {
	if p.surroundings.areSimulated() {
		return nil
	}
	tasks := []task{
		p.takeOver,
		// The first message arms the watchdog, which must not cut off a slow start.
		func(ctx context.Context) error { return p.supervisor.watch(ctx, p.engine.Pass) },
		withoutError(p.tuner.Run),
	}
	if p.config.Dataplane == Kernel {
		tasks = append(tasks, withoutError(p.diagnoser.Run))
	}
	return tasks
}

// runPolicies activates the policies, adds the tasks that need them to group, and then keeps them up to date.
func (p *process) runPolicies(ctx context.Context, group *errgroup.Group) error {
	if err := p.policies.Start(ctx); err != nil {
		return err
	}
	startTasks(ctx, group, withoutError(p.vipFollower.run), withoutError(p.offerReporter.run))

	p.log.Info("running")
	p.notifyStatus(ctx, "READY=1")

	p.policies.OnChange(func() {
		p.vipFollower.notify()
		p.offerReporter.notify()
		p.diagnoser.PoliciesChanged()
		p.notifyStatus(ctx)
	})
	startTasks(ctx, group, p.activeTasks()...)
	return p.policies.Run(ctx)
}

// finishWork waits for the runs that may finish before a stage of the stop, or until a further signal
// arrives. If it has to wait, it tells the service manager why.
func (p *process) finishWork(ctx context.Context, stage model.StopStage) (wasInterrupted bool) {
	ctx, stopListening := p.untilNextSignal(ctx)
	defer stopListening()
	p.engine.FinishWork(ctx, stage, func() {
		p.log.Info("waiting up to a minute for running work before stopping; a second signal ends the wait",
			"advice", "luavs jobs lists the work")
		p.supervisor.notify("STATUS=waiting for running work; see luavs jobs")
	})
	return ctx.Err() != nil
}

// untilNextSignal returns a context that a further signal cancels. A simulated daemon gets none, but a test can kill it.
func (p *process) untilNextSignal(ctx context.Context) (context.Context, context.CancelFunc) {
	if !p.surroundings.areSimulated() {
		return signal.NotifyContext(ctx, syscall.SIGTERM, os.Interrupt)
	}
	ctx, cancel := context.WithCancel(ctx)
	if test := p.surroundings.Test; test != nil {
		context.AfterFunc(test.Alive, cancel)
	}
	return ctx, cancel
}

// stageAfterRelease returns the stage of a stop that has released its VIPs. A wait must prolong no outage. A director
// stays the leader of a cluster until it exits, and cannot know whether another announces a route that it has withdrawn.
func stageAfterRelease(vips []vrrp.Status, isInCluster bool) model.StopStage {
	isWithdrawnRoute := func(vip vrrp.Status) bool { return vip.ID == 0 && vip.State != vrrp.Master }
	if isInCluster || slices.ContainsFunc(vips, isWithdrawnRoute) {
		return model.AfterFailover
	}
	return model.BeforeExit
}
