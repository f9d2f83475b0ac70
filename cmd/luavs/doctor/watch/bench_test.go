package watch

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"time"

	"luavs/engine/config"
	"luavs/engine/control"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/ipvs"
)

// BenchmarkWatch reports the share of a core that the diagnosis takes, including garbage collection. It reads the
// real engine and this host, and skips the time between rounds. The counters and connections are simulated.
func BenchmarkWatch(b *testing.B) {
	log := slog.New(slog.DiscardHandler)
	e := control.New(control.Options{Kernel: ipvs.NewMemory(), Log: log})
	var running sync.WaitGroup
	b.Cleanup(running.Wait)
	running.Go(func() { e.Run(b.Context()) })
	config, connections := largeSite(1000, 5)
	if err := e.Load(b.Context(), config); err != nil {
		b.Fatal(err)
	}
	rounds := uint64(0)
	busyServices := func(ctx context.Context) ([]control.Forwarding, error) {
		rounds++
		all, err := e.Forwarding(ctx)
		for i := range all {
			all[i].Kernel = withClients(*all[i].Kernel, rounds)
		}
		return all, err
	}
	d := &director{records: map[string][]byte{}, connections: connections}
	w := New(Options{Services: busyServices, VIPs: func() []vrrp.Status { return nil }, Table: d, Host: &LocalHost{}, Log: log, Saver: d})

	w.started = time.Now()
	var passed time.Duration
	w.clock = func() time.Time { return w.started.Add(passed) }
	before := cpuTime()
	for b.Loop() {
		passed += w.round(b.Context())
	}
	used := cpuTime() - before
	b.ReportMetric(100*used.Seconds()/passed.Seconds(), "%core")
}

// largeSite returns NAT services whose servers all differ, and one connection for each server.
func largeSite(services, servers int) (config config.Config, connections []ipvs.Connection) {
	config.Name = "large"
	virtual, backend := netip.MustParseAddr("198.18.0.0"), netip.MustParseAddr("198.19.0.0")
	for i := range services {
		virtual = virtual.Next()
		key := ipvs.ServiceKey{Family: ipvs.INET, Protocol: ipvs.TCP, Addr: netip.AddrPortFrom(virtual, 80)}
		s := model.Service{Name: fmt.Sprint("service", i), Spec: ipvs.Service{ServiceKey: key, Scheduler: "wlc"}}
		for range servers {
			backend = backend.Next()
			d := ipvs.Destination{Addr: netip.AddrPortFrom(backend, 80), Forward: ipvs.NAT, Weight: 1}
			s.Servers = append(s.Servers, model.Server{Name: d.Addr.String(), Destination: d})
			connections = append(connections, ipvs.Connection{
				Protocol: ipvs.TCP, Client: outsider, Virtual: key.Addr, Destination: d.Addr, State: "ESTABLISHED", Expires: time.Minute,
			})
		}
		config.Services = append(config.Services, s)
	}
	return config, connections
}

func withClients(e ipvs.Entry, n uint64) *ipvs.Entry {
	e.Destinations = slices.Clone(e.Destinations)
	for i := range e.Destinations {
		e.Destinations[i].Stats = ipvs.Stats{Connections: n, InPackets: 5 * n, OutPackets: 5 * n, InBytes: 1000 * n}
	}
	return &e
}
