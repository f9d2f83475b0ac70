package control

import (
	"context"
	"log/slog"
	"net/netip"

	"luavs/engine/control/mirror"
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
	"luavs/engine/rotation/localnode"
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

	overrides overrides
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
	table     mirror.Table
	reader    mirror.Reader
	writer    kernelWriter
	saved     savedState
	counters  model.PolicyCounters

	// pinnedFor holds the VRRP roles with which updatePins last went through all services. Setting it to nil makes
	// updatePins do that again.
	pinnedFor *localnode.Roles
	// sharedChecks holds the work of updateSharers in this cycle.
	sharedChecks sharedChecks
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
	}
	l.services.declared = map[ipvs.ServiceKey]*service{}
	l.services.removing = map[ipvs.ServiceKey]*service{}
	l.config.ctx, l.config.cancel = context.WithCancel(ctx)
	l.config.work = &joblog.Supervisor{Policy: name, Log: l.log, History: &reg.events, JobLog: reg.jobs, Stop: &reg.stop}
	l.table = mirror.NewTable(kernel, l.services.declaredSpec, l.log)
	l.reader = l.newReader()
	l.writer = l.newWriter()
	l.readTable, l.pollDrains = l.table.Table, l.reader.PollDrains
	l.saved = newSavedState(reg, &l.services, &l.inbox)
	l.files = fileWatches{inbox: &l.inbox, log: l.log}
	l.paces = newPaces(kernel, &l.queue, &l.changes)
	l.followers = followers{env: &l.serviceEnv, services: &l.services, all: map[ipvs.ServiceKey]*follower{}}
	l.tracks.Background = l.inBackground
	l.createComponents()
	l.overrides = overrides{
		env: &l.serviceEnv, services: &l.services, windows: l.windows, paces: &l.paces, elections: &reg.elections,
		group: func() *cluster.Group { return l.group }, updateServer: l.updateServer,
		spared: map[ipvs.ServiceKey][]netip.AddrPort{},
	}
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
		Changed:    l.overrides.windowsChanged, // The method is bound to the field, which is filled in below.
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
		UntilRead:    l.readRetryDelay,
		IsClosed:     l.services.isClosed,
		WatchFiles:   func(m *monitor.Monitor, files []string) { l.files.watch(m, files) },
		UnwatchFiles: func(m *monitor.Monitor) { l.files.unwatch(m) },
	})
}
