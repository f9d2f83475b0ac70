package daemon

import (
	"context"
	"log/slog"

	"luavs/cmd/luavs/api"
	"luavs/engine/control"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/etcdclient"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/store"
	"luavs/internal/metrics"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
	"luavs/luaapi/reload"
)

// Surroundings take the place of everything outside a simulated daemon, except for its files.
type Surroundings struct {
	// Mocks responds to the checks, sources and calls of the policies.
	Mocks *host.Mocks

	// Network leads to etcd and to the peers. Only its fields Dial and Host are used.
	Network cluster.Options

	// ComparesPeers lets the simulated VIPs count as real ones in the comparison with the peers.
	ComparesPeers bool

	// editStatus lets the tests of this package provoke problems that no simulated fault causes. It may be nil.
	editStatus func(*status.Status)

	// Test is nil unless the daemon runs for luavs test.
	Test *PolicyTest
}

// A PolicyTest also replaces the files of a simulated daemon, and looks inside it.
type PolicyTest struct {
	Files reload.SimulatedFiles
	Store *store.Store

	// IsAlone makes the daemon ignore share, because the test has no other director.
	IsAlone bool

	// Seed is that of math.random.
	Seed uint64

	// Alive is cancelled if a stop must not wait for running work.
	Alive context.Context

	// Failed and Full are those of [policy.Options], and VIPsChanged is [vrrp.Options.Changed].
	Failed      func(problem problem.Name, what string, err error)
	Full        func(why error)
	VIPsChanged func()

	// Parts is set by [Simulate].
	Parts Parts
}

// Parts are what a test needs of a daemon besides its admin socket.
type Parts struct {
	Engine   *control.Engine
	Policies *reload.Set
	VIPs     *vrrp.Set
	Metrics  *metrics.Registry // of the policies
}

// applyTo lets the policies run in the surroundings.
func (s Surroundings) applyTo(o *policy.Options) {
	o.Mocks = s.Mocks
	if s.Test == nil {
		return
	}
	o.VM.Seed, o.Failed, o.Full = s.Test.Seed, s.Test.Failed, s.Test.Full
	if s.Test.IsAlone {
		o.Group = nil
	}
}

// attachTest connects an assembled daemon to its test.
func (p *process) attachTest(test *PolicyTest) {
	p.policies.Simulate(test.Files)
	notifyDaemon := p.vips.Changed
	p.vips.Changed = func() {
		notifyDaemon()
		test.VIPsChanged()
	}
	test.Parts = Parts{Engine: p.engine, Policies: p.policies, VIPs: p.vips, Metrics: p.customMetrics}
}

func (s Surroundings) areSimulated() bool { return s.Mocks != nil }

func (s Surroundings) dialEtcd() func(context.Context, cluster.Connection) (cluster.Store, error) {
	if s.areSimulated() {
		return s.Network.Dial
	}
	return etcdclient.Dial
}

// vipsForPeers returns the state of the VIPs as the peers are to see it.
func (p *process) vipsForPeers() []vrrp.Status {
	vips := p.vips.Status()
	for i := range vips {
		vips[i].Simulated = vips[i].Simulated && !p.surroundings.ComparesPeers
	}
	return vips
}

// Simulate assembles the same daemon as [Run], but one that opens no socket and handles no signal, so that it can run
// in virtual time. It returns the functions behind the admin socket, and one that runs the daemon until its context is
// cancelled.
func Simulate(c Config, s Surroundings, kernel host.Kernel, log *slog.Logger) (*api.Server, func(context.Context) error, error) {
	p, err := newSimulated(c, s, kernel, log)
	if err != nil {
		return nil, nil, err
	}
	return p.newAdminServer(p.newMetricsSource()), p.run, nil
}

func newSimulated(c Config, s Surroundings, kernel host.Kernel, log *slog.Logger) (*process, error) {
	p := &process{config: c, log: log, surroundings: s, supervisor: &supervisor{}}
	if s.Test != nil {
		p.store = s.Test.Store
	} else if err := p.openState(context.Background()); err != nil {
		return nil, err
	}
	p.keys = api.NewKeysWithoutDashboard(p.store.Records("dashboard"))
	p.assemble(kernel)
	if s.Test != nil {
		p.attachTest(s.Test)
	}
	return p, nil
}
