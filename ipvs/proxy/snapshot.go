package proxy

import (
	"errors"
	"net/netip"
	"time"

	"luavs/ipvs"
)

// A Snapshot has what a kernel would keep while the daemon is replaced: the table and the sticky clients. Other
// versions of the program read its JSON form, so fields may be added, but never renamed.
type Snapshot map[ipvs.ServiceKey]serviceSnapshot

// A serviceSnapshot repeats the fields of an [ipvs.Service], whose own JSON form is only its key.
type serviceSnapshot struct {
	Scheduler     string
	SchedFlags    ipvs.SchedFlags
	Persistence   time.Duration
	Netmask       netip.Addr
	OnePacket     bool
	ProxyProtocol ipvs.ProxyProtocol

	LogConnections bool

	// Destinations keep their order, by which schedulers break ties.
	Destinations []destinationSnapshot
}

type destinationSnapshot struct {
	ipvs.Destination

	// Clients says for how many more seconds each sticky client returns to the destination.
	Clients map[netip.Addr]int64

	// Active is the number of open connections or flows.
	Active uint32
}

// Snapshot returns the current state, for [Proxy.Restore] in the process that takes over.
func (p *Proxy) Snapshot() Snapshot {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := Snapshot{}
	for key, s := range p.services {
		all[key] = s.snapshot(p.second())
	}
	return all
}

func (s *service) snapshot(now int64) serviceSnapshot {
	s.mu.Lock()
	defer s.mu.Unlock()
	saved := serviceSnapshot{
		Scheduler: s.spec.Scheduler, SchedFlags: s.spec.SchedFlags, Persistence: s.spec.Persistence,
		Netmask: s.spec.Netmask, OnePacket: s.spec.OnePacket, ProxyProtocol: s.spec.ProxyProtocol,
		LogConnections: s.spec.LogConnections,
	}
	clients := map[*destination]map[netip.Addr]int64{}
	for _, d := range s.destinations {
		clients[d] = map[netip.Addr]int64{}
		saved.Destinations = append(saved.Destinations, destinationSnapshot{d.Destination, clients[d], d.active})
	}
	for client, v := range s.known {
		if v.until > now && !v.to.gone.Load() {
			clients[v.to][client] = v.until - now
		}
	}
	return saved
}

// Restore gives an empty proxy the table of a snapshot, or as much of it as is possible. Until [Proxy.TakeOver], it leaves
// the clients of those services to the earlier process, so that it can still fail without harm.
func (p *Proxy) Restore(from Snapshot) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	var changes []ipvs.Change
	for key, saved := range from {
		spec := ipvs.Service{
			ServiceKey: key, Scheduler: saved.Scheduler, SchedFlags: saved.SchedFlags, Persistence: saved.Persistence,
			Netmask: saved.Netmask, OnePacket: saved.OnePacket, ProxyProtocol: saved.ProxyProtocol,
			LogConnections: saved.LogConnections,
		}
		changes = append(changes, ipvs.Change{Op: ipvs.AddService, Service: spec})
		for _, d := range saved.Destinations {
			changes = append(changes, ipvs.Change{Op: ipvs.AddDestination, Service: spec, Destination: d.Destination})
		}
	}
	errs := ipvs.ApplyEach(changes, p.change)
	p.restored, p.unserved = p.unserved, nil
	return errors.Join(errs...)
}

// setAwaited makes the table show the connections that are still with the earlier process, or none of them for nil. The
// engine would otherwise delete a draining destination as finished. Each destination shows at least one, because that
// process still accepts clients.
func (s *service) setAwaited(saved []destinationSnapshot) {
	awaited := map[netip.AddrPort]uint32{}
	for _, d := range saved {
		awaited[d.Addr] = max(d.Active, 1)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range s.destinations {
		d.awaited = awaited[d.Addr]
	}
}

// RestoreClients sends the sticky clients of a snapshot to their destinations, as far as the table still has those.
func (p *Proxy) RestoreClients(from Snapshot) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, s := range p.services {
		for _, d := range from[key].Destinations {
			s.restoreClients(d, p.second())
		}
	}
	if p.options.AwaitsConnections {
		p.await(from)
	}
}

func (s *service) restoreClients(saved destinationSnapshot, now int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := s.byAddr[saved.Addr]
	if d == nil {
		return
	}
	for client, seconds := range saved.Clients {
		s.known[client] = visit{d, now + seconds}
	}
}
