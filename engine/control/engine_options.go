package control

import (
	"cmp"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"luavs/checks/connect"
	"luavs/checks/poller"
	"luavs/engine/ha/vrrp"
	"luavs/engine/health/datapath"
	"luavs/engine/health/monitor"
	"luavs/engine/health/passive"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/store"
	"luavs/internal/clock/stall"
	"luavs/ipvs/plan"
	"luavs/ipvs/sorrypage"
)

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
