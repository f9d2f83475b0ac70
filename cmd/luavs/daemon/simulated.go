package daemon

import (
	"context"
	"log/slog"

	"luavs/cmd/luavs/api"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/etcdclient"
	"luavs/engine/ha/vrrp"
	"luavs/engine/status"
	"luavs/luaapi/bind/host"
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
	if err := p.openState(context.Background()); err != nil {
		return nil, err
	}
	p.keys = api.NewKeysWithoutDashboard(p.store.Records("dashboard"))
	p.assemble(kernel)
	return p, nil
}
