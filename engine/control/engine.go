package control

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"luavs/checks/connect"
	"luavs/checks/poller"
	"luavs/engine/control/readiness"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/health/datapath"
	"luavs/engine/health/monitor"
	"luavs/engine/health/passive"
	"luavs/engine/model"
	"luavs/engine/rotation/localnode"
	"luavs/engine/status"
	"luavs/engine/store"
	"luavs/internal/clock/stall"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/ipvs/sorrypage"
)

// Engine runs policies against one IPVS table. Each policy has a loop with its own goroutine, and the Engine holds what
// the loops share.
type Engine struct {
	kernel  plan.Kernel
	paths   *datapath.CheckPaths
	stalls  *stall.Detector
	traffic *passive.Watcher
	poller  *poller.Poller
	shared  *shared
	machine monitor.Machine
	files   *monitor.OpenFiles
	pages   *sorrypage.Server
	log     *slog.Logger
	owners  serviceOwners
	health  readiness.Recent

	// firstLoad says whether every policy has been loaded since the start.
	firstLoad readiness.FirstLoad

	// isSimulated is true if the engine must not touch this machine; see [Options.Simulated].
	isSimulated bool
	// flush is true if Run deletes our services from the kernel when it ends; see [Options.FlushAtEnd].
	flush bool
	// describeDirector adds to a status what the engine does not know; see [Options.DescribeDirector].
	describeDirector func(*status.Status)

	// group is the cluster of directors, or nil if this director shares nothing.
	group   atomic.Pointer[cluster.Group]
	changed changedTopics

	// followedRoles holds the VRRP roles on which all loops are known to have acted. It is nil unless the last call of
	// FollowVIPs has succeeded, and only that method uses it.
	followedRoles *localnode.Roles

	// requests carries functions to the goroutine of Run, which closes done when it returns.
	requests chan func(loopSet)
	done     chan struct{}

	// findObstacles is [Options.Obstacles].
	findObstacles func() map[string]string
}

// loopSet holds the loop of each policy by name. Only the goroutine of Run uses it.
type loopSet map[string]*policyLoop

// A policyLoop is a loop together with what the goroutine of Run needs to manage it. Its read-only methods have value
// receivers, because other goroutines call them on the copies that runningLoops makes.
type policyLoop struct {
	*loop
	cancel context.CancelFunc
	// done is closed when the loop and everything that it started have stopped.
	done chan struct{}
	// unloaded is true once the policy is unloaded. The loop runs on until its services have been removed.
	unloaded bool
	// declares holds the keys of the services that the policy declares; see [serviceOwners].
	declares []ipvs.ServiceKey
	// vips holds the vrrps and announces that it declares.
	vips []vrrp.Spec
}

// Run runs the policies until ctx ends, and returns when everything it started has ended. It
// leaves the IPVS table in place, unless [Options.FlushAtEnd] is set. Call it once.
func (e *Engine) Run(ctx context.Context) error {
	defer close(e.done)

	// The loops use these workers, so the workers have their own context, which is cancelled after the loops stop.
	workerCtx, stopWorkers := context.WithCancel(context.Background())
	var workers sync.WaitGroup
	defer stopWorkers()
	workers.Go(func() { e.poller.Run(workerCtx) })
	workers.Go(func() { e.stalls.Run(workerCtx) })
	workers.Go(func() { e.pages.Run(workerCtx) })
	workers.Go(func() { e.trackProblems(workerCtx) })
	if !e.isSimulated {
		workers.Go(func() { e.traffic.Run(workerCtx) })
	}

	loops := loopSet{}
	resync := time.NewTicker(e.paths.ResyncInterval)
	defer resync.Stop()
	for {
		select {
		case <-resync.C:
			e.paths.Resync()
			e.shared.jobs.Tidy(time.Now())
			e.shared.commands.GC(time.Now())
			e.History().Tidy()
			// The error is ignored, because the next tick tries again.
			e.reapLoops(ctx, loops)
		case <-ctx.Done():
			e.stopAll(loops)
			e.shared.jobs.Close()
			stopWorkers()
			workers.Wait()
			return ctx.Err()
		case <-e.changed.ready:
			e.wakeChanged()
		case request := <-e.requests:
			request(loops)
		}
	}
}

// stop ends a loop and waits for it.
func (l *policyLoop) stop() {
	l.cancel()
	<-l.done
}

// start starts the loop of a new policy.
func (e *Engine) start(name string) *policyLoop {
	ctx, cancel := context.WithCancel(context.Background())
	l := &policyLoop{
		loop:   newLoop(ctx, name, e.kernel, e.paths, e.stalls, e.traffic, e.shared, e.log),
		cancel: cancel,
		done:   make(chan struct{}),
	}
	l.monitors.Poller = e.poller
	l.monitors.Machine = e.machine
	// The runs of built-in checks outlast reloads, so they get the context of the loop.
	l.monitors.Cancel(ctx)
	l.pages = e.pages
	l.useGroup(e.group.Load())
	go func() {
		defer close(l.done)
		releaseFiles := l.monitors.LimitFiles(e.files)
		defer releaseFiles()
		l.run()
	}()
	return l
}

// do runs f in the goroutine of Run, unless ctx has ended already.
func (e *Engine) do(ctx context.Context, f func(loopSet) error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	result := make(chan error, 1)
	select {
	case e.requests <- func(loops loopSet) { result <- f(loops) }:
		return <-result
	case <-e.done:
		return request.ErrStopped
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// readLoops runs f in each wanted loop, one after the other, in the order of their names. It does not wait for the
// other loops, and does not hold up the engine.
func (e *Engine) readLoops(ctx context.Context, isWanted func(policyLoop) bool, f func(policyLoop)) error {
	loops, err := e.runningLoops(ctx)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(loops)) {
		l := loops[name]
		if !isWanted(l) {
			continue
		}
		if err := l.read(ctx, func() { f(l) }); err != nil {
			return err
		}
	}
	return nil
}

func everyLoop(policyLoop) bool { return true }

// Pass makes each policy's loop run a cycle, and returns when all have completed one, which shows that none hangs.
func (e *Engine) Pass(ctx context.Context) error {
	return e.do(ctx, func(loops loopSet) error {
		for _, l := range loops {
			if err := l.callBeforeCycle(ctx, func() {}); err != nil {
				return err
			}
		}
		return nil
	})
}

// stopAll ends all loops, and waits for what they have started.
func (e *Engine) stopAll(loops loopSet) {
	for _, l := range loops {
		l.cancel()
	}
	for _, l := range loops {
		<-l.stopped
		if e.flush {
			e.paths.Declare(l.name, datapath.PathRequests{})
			l.writer.flush()
		}
	}
	for _, l := range loops {
		<-l.done
	}
}

// Options are all that an engine gets from outside. Only Kernel and Log are required.
type Options struct {
	Kernel plan.Kernel
	Log    *slog.Logger

	// Store keeps the engine's state across restarts, and the engine starts from what it holds. Nothing is saved if it
	// is nil, or does not last.
	Store *store.Store

	// Services takes the place of Store for the state of the virtual servers.
	Services model.Saver

	// Boot identifies the present boot of the machine, for a data plane whose table ends with the process. The health
	// that was saved during the same boot then fills the gaps in the first results.
	Boot string

	// FWMarks is the range of firewall marks for the private services that data-path checks use. The default is
	// [datapath.DefaultFWMarks].
	FWMarks datapath.FWMarkRange

	// Resync is how often the IPVS table is read; the default is 5 s. Drift lasts no longer than that, and rejected
	// changes are tried again as often.
	Resync time.Duration

	// FlushAtEnd has Run delete the services we own from the kernel when it ends, and no others.
	FlushAtEnd bool

	// Simulated isolates the engine from this machine: it reads none of the machine's addresses, watches no traffic,
	// and opens no port for sorry pages.
	Simulated bool

	// DescribeDirector adds to each status what the engine does not know about the director, such as its VIPs. It must
	// be safe for concurrent use.
	DescribeDirector func(*status.Status)

	// VIPs makes jobs wait for the first election of each vrrp. It must not wait for a policy.
	VIPs func() []vrrp.Status

	// Obstacles says which virtual servers cannot work on this host although their checks pass. It returns a map with
	// their keys or names, and must not wait.
	Obstacles func() map[string]string
}

// New returns a whole engine that has no policies yet. It calls none of the functions in the options before Run.
func New(o Options) *Engine {
	e := &Engine{
		kernel:           o.Kernel,
		paths:            datapath.NewPaths(o.Kernel, o.Log, cmp.Or(o.FWMarks, datapath.DefaultFWMarks)),
		stalls:           stall.NewDetector(o.Log),
		traffic:          passive.NewWatcher(o.Kernel),
		poller:           poller.NewPoller(),
		shared:           newShared(o.Boot),
		files:            monitor.NewOpenFiles(),
		pages:            newPageServer(o),
		log:              o.Log,
		owners:           serviceOwners{},
		isSimulated:      o.Simulated,
		flush:            o.FlushAtEnd,
		describeDirector: o.DescribeDirector,
		findObstacles:    o.Obstacles,
		requests:         make(chan func(loopSet)),
		done:             make(chan struct{}),
		changed:          changedTopics{ready: make(chan struct{}, 1)},
	}
	if !o.Simulated {
		e.machine = connect.NewMachine()
	}
	e.paths.ResyncInterval = cmp.Or(o.Resync, e.paths.ResyncInterval)
	e.shared.subjects = e.subjects
	e.shared.readLoops = e.readLoops
	e.shared.commands.OnRunEnd = e.changed.add
	e.shared.elections.VIPs = o.VIPs
	e.shared.restore(o.Store, o.Services)
	return e
}

// A localizer is a user-space data plane. If the machine does not have a VIP, Local returns the address that the data
// plane uses in its place.
type localizer interface {
	Local(netip.AddrPort) netip.AddrPort
}

func newPageServer(o Options) *sorrypage.Server {
	pages := sorrypage.NewServer(o.Log)
	proxy, isProxy := o.Kernel.(localizer)
	switch {
	case o.Simulated:
		pages.Listen = nil
	case isProxy:
		listen := pages.Listen
		pages.Listen = func(addr netip.AddrPort) (net.Listener, error) { return listen(proxy.Local(addr)) }
	}
	return pages
}
