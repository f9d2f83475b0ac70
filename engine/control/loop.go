package control

import (
	"context"
	"log/slog"
	"net/netip"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/health/datapath"
	"luavs/engine/health/monitor"
	"luavs/engine/health/passive"
	"luavs/engine/health/track"
	"luavs/engine/jobs"
	"luavs/engine/jobs/joblog"
	"luavs/engine/jobs/window"
	"luavs/engine/model"
	"luavs/engine/pool/membership"
	"luavs/internal/clock/schedule"
	"luavs/internal/clock/stall"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/ipvs/sorrypage"
)

// A loop runs one policy: it owns the state of the policy's services, and makes the kernel match their decisions. The
// package comment describes its cycle.
type loop struct {
	inbox
	serviceEnv
	kernel plan.Kernel
	// table wraps kernel, and hides the changes that a VRRP backup makes to it.
	table pinnedTable
	// stopped is closed when the loop has stopped. Goroutines that it started may still be running.
	stopped chan struct{}

	// All loops share these.
	paths  *datapath.CheckPaths
	stalls *stall.Detector
	shared *shared
	pages  *sorrypage.Server

	// Only the loop's own goroutine uses the remaining fields.

	config activeConfig
	// group is the cluster of directors, or nil if this director shares nothing.
	group    *cluster.Group
	services serviceSet
	// ignored says for each service why some of its added or discovered servers are invalid.
	ignored map[ipvs.ServiceKey]string
	// spared has the servers that an active window has yet to put in maintenance, because keep forbids it.
	spared    map[ipvs.ServiceKey][]netip.AddrPort
	monitors  *monitor.Set
	tracks    track.Set
	observing *observing
	paces     paces
	followers followers
	sources   *membership.Sources
	jobs      *jobs.Set
	windows   *window.Set
	pauses    *jobs.PauseHistory
	files     fileWatches
	reader    kernelReader
	saved     savedState
	steps     plan.StepLog
	counters  model.PolicyCounters

	// sharedChecks holds the work of updateSharers in this cycle.
	sharedChecks sharedChecks
	// commandsDue is the timer that ends the commands that have expired.
	commandsDue schedule.Func
	// assumedUp counts the servers that became up without a check in this cycle.
	assumedUp int
	// lastStall is the number of the last stall of the process that the loop has handled.
	lastStall int
}

func newLoop(
	ctx context.Context, name string, kernel plan.Kernel, paths *datapath.CheckPaths, stalls *stall.Detector,
	traffic *passive.Watcher, reg *shared, log *slog.Logger,
) *loop {
	l := &loop{
		inbox: inbox{ctx: ctx, messages: make(chan message)},
		serviceEnv: serviceEnv{
			name:     name,
			log:      log.With("policy", name),
			events:   eventLog{policy: name, events: &reg.events, eventSignal: reg.eventSignal},
			departed: &reg.departed,
			boot:     reg.boot,
		},
		stopped: make(chan struct{}),
		paths:   paths,
		stalls:  stalls,
		shared:  reg,
		ignored: map[ipvs.ServiceKey]string{},
		spared:  map[ipvs.ServiceKey][]netip.AddrPort{},
	}
	l.services.declared = map[ipvs.ServiceKey]*service{}
	l.services.removing = map[ipvs.ServiceKey]*service{}
	l.config.ctx, l.config.cancel = context.WithCancel(ctx)
	l.config.work = &joblog.Supervisor{Policy: name, Log: l.log, History: &reg.events, JobLog: reg.jobs, Stop: &reg.stop}
	l.steps.Log = l.log
	l.drainPoll.queue = &l.queue
	l.reader = kernelReader{
		env: &l.serviceEnv, services: &l.services, resyncInterval: paths.ResyncInterval, onEntry: l.applyEntry,
	}
	l.saved = newSavedState(reg, &l.services, &l.inbox)
	l.files = fileWatches{inbox: &l.inbox, log: l.log}
	l.paces = newPaces(kernel, &l.queue, &l.changes)
	l.followers = followers{env: &l.serviceEnv, services: &l.services, all: map[ipvs.ServiceKey]*follower{}}
	l.tracks.Background = l.inBackground
	l.useKernel(kernel)
	l.createComponents()
	l.observing = l.newObserving(traffic)
	return l
}

// createComponents creates the parts of the loop that call back into it through an Env.
func (l *loop) createComponents() {
	l.jobs = jobs.NewSet(jobs.Env{
		Policy:        l.name,
		JobLog:        l.shared.jobs,
		Queue:         &l.queue,
		Log:           l.log,
		Background:    l.inBackground,
		BackgroundRun: l.runInBackground,
		IsStopping:    l.config.work.IsStopping,
		StopHasTime:   l.shared.stop.HasTimeFor,
		IsStarting:    l.awaitsFirstDecisions,
		Elections:     &l.shared.elections,
		Sync:          l.shared.sync,
		WatchFiles:    func(j *jobs.Job, files []string) { l.files.watch(j, files) },
		UnwatchFiles:  func(j *jobs.Job) { l.files.unwatch(j) },
	})
	l.windows = &window.Set{Env: window.Env{
		Queue:      &l.queue,
		Log:        l.log,
		Background: l.inBackground,
		Changed:    l.windowsChanged,
	}}
	l.pauses = jobs.NewPauseHistory(&l.shared.events)
	l.sources = &membership.Sources{Env: membership.Env{
		Log:          l.log,
		Queue:        &l.queue,
		Background:   l.inBackground,
		Listed:       l.sourceListed,
		Failed:       l.sourceFailed,
		WatchFiles:   func(s *membership.Source, files []string) { l.files.watch(s, files) },
		UnwatchFiles: func(s *membership.Source) { l.files.unwatch(s) },
	}}
	l.monitors = monitor.New(l, monitor.Env{
		Log:          l.log,
		Queue:        &l.queue,
		Paths:        l.paths,
		Counters:     &l.counters,
		Background:   l.inBackground,
		UntilRead:    l.reader.readRetryDelay,
		IsClosed:     l.services.isClosed,
		WatchFiles:   func(m *monitor.Monitor, files []string) { l.files.watch(m, files) },
		UnwatchFiles: func(m *monitor.Monitor) { l.files.unwatch(m) },
	})
}

// run runs the policy until the loop's context is cancelled, and returns when everything that it started has stopped.
func (l *loop) run() {
	resync := time.NewTicker(l.paths.ResyncInterval)
	defer resync.Stop()
	wake := time.NewTimer(0)
	defer wake.Stop()

	var lastFired time.Time
	for {
		select {
		case <-l.ctx.Done():
			// This is not deferred, because after a panic it would wait for ever, and hide the panic.
			l.shutDown()
			return
		case handle := <-l.messages:
			l.checkStall()
			handle()
		case <-l.monitors.Ready():
			l.checkStall()
			l.monitors.Collect()
		case <-l.monitors.Voted():
			l.checkStall()
			l.monitors.CollectVerdicts()
		case <-l.observing.traffic.Ready():
			l.checkStall()
			l.observing.takeSignals()
		case <-wake.C:
			l.checkStall()
		case now := <-resync.C:
			l.checkStall()
			l.resync(now)
		}
		// On a busy director, check results would often win the select and delay the messages.
		handled := 1 + l.handleWaiting()

		now := time.Now()
		if now.Sub(lastFired) >= batchInterval {
			fired := l.queue.FireDue(now)
			if fired {
				lastFired = now
				handled++
			}
		}
		l.shared.activity.Add(handled)
		l.runCycle()

		// Checks are started after the cycle, so that no change of the table waits for a backlog of them.
		nextFlush := l.monitors.Flush()
		if next := l.nextWake(lastFired, nextFlush); next.IsZero() {
			wake.Stop()
		} else {
			wake.Reset(time.Until(next))
		}
		yieldIfSlow(time.Since(now))
	}
}

// shutDown cancels everything that the loop has started, and waits for it.
func (l *loop) shutDown() {
	l.observing.traffic.Watch(nil)
	l.config.work.Close()
	l.saved.saveFinalState()
	l.jobs.Close()
	close(l.stopped)
	l.config.cancel()
	l.config.disconnect()
	l.tasks.Wait()
}

// resync does the periodic work, which catches whatever changes without an event.
func (l *loop) resync(now time.Time) {
	l.reader.startResync()
	// The addresses of the host may have changed, so updatePins has to look at all services.
	l.table.roles = nil
	l.monitors.Refresh(now)
	l.observing.refresh(now)
	for _, s := range l.services.declared {
		l.retrySpared(s)
		// A server may have used up the time that it is given to start.
		l.applyRegistryHealth(s, now)
		for _, srv := range s.roster.Listed() {
			if s.isManaged() && srv.IsLateToJoin(now) {
				l.updateAndRequestDecision(srv, s, now)
			}
		}
	}
	// Another director may have got a pause or a resume.
	l.followPauses(now)
	l.retryDecisions()
	l.services.sweepViews()
}

// nextWake returns when the loop has to wake up without being called, or the zero time for never. That is immediately
// if the last cycle has left work. Otherwise it is at the next timer, though not within batchInterval of lastFired, or
// at nextFlush if that is earlier.
func (l *loop) nextWake(lastFired, nextFlush time.Time) time.Time {
	if l.reader.hasMore() || l.changes.needs(stepMembers|stepReconcile) {
		return time.Now()
	}
	nextTimer := l.queue.Next()
	if nextTimer.IsZero() {
		return nextFlush
	}
	nextTimer = schedule.Latest(nextTimer, lastFired.Add(batchInterval))
	return schedule.Earliest(nextFlush, nextTimer)
}

// runCycle acts on all changes since it was last called. The package comment explains the order of its steps, which
// others rely on.
func (l *loop) runCycle() {
	l.reader.readDue()
	l.updateMembership()
	l.updateSharers()
	l.updateCommands()
	l.updateSharers() // A command may have added a server.
	for s := range l.changes.needing(stepReconcile) {
		l.resolveDoubts(s)
	}
	for s := range l.changes.needing(stepReconcile) {
		l.applyLastResortAdminStates(s)
		s.applyAdminStates()
		l.requestDecision(s)
		l.observing.chooseSuspects(s)
	}
	l.saveState()
	l.reconcile()
	l.advanceRemovals()
	// Reconciling can change the state again, for example by finishing a drain.
	l.saveState()
	l.followers.scheduleOutdated()
	l.renewViews()
	l.logOmitted()
	l.saved.persistOwnership()
	l.events.deliver()
	l.cycleDone()
}

// batchInterval is the minimum time between two rounds of timers, so that a loop with thousands of servers starts many
// checks each time that it wakes up. It delays a check by at most this much.
const batchInterval = 5 * time.Millisecond
