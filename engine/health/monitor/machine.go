package monitor

import (
	"maps"
	"net/netip"

	"luavs/engine/health/evidence"
	"luavs/ipvs"
)

// Machine describes the network configuration of the director. [checks.Machine] implements it.
type Machine interface {
	evidence.Machine

	// Addrs returns the director's addresses. The returned map never changes.
	Addrs() map[netip.Addr]bool
}

// refreshLocalAddrs reads the director's addresses. If they have changed, it recomputes which checks are local. Only
// the detection of isolation depends on those addresses, so nothing is read while that is disabled.
func (s *Set) refreshLocalAddrs() {
	if s.Machine == nil || !s.isolation.isEnabled() {
		return
	}
	addrs := s.Machine.Addrs()
	if maps.Equal(addrs, s.localAddrs) {
		return
	}
	s.localAddrs = addrs
	for _, m := range s.all {
		m.updateLocal(addrs)
	}
}

// updateLocal records whether a check is local. The outage of a local check is dropped, because it says nothing about
// the network. A passive check keeps its own, because isolation protects it.
func (m *Monitor) updateLocal(localAddrs map[netip.Addr]bool) {
	m.local = m.isLocal(localAddrs)
	if m.local && !m.isPassive() {
		m.outage = nil
	}
}

// isLocal reports whether a check is no evidence about the network between the director and its servers, because of
// its kind or because it tests an address of the director.
func (m *Monitor) isLocal(localAddrs map[netip.Addr]bool) bool {
	return m.isLocalByKind() || m.testsDirector(localAddrs)
}

// testsDirector reports whether the address of a check belongs to the director.
func (m *Monitor) testsDirector(localAddrs map[netip.Addr]bool) bool {
	// Local forwarding declares that a server runs on the director. Servers that share a monitor test the same address,
	// so the first one stands for all. If only another one declares it, localAddrs still reveals a local address.
	host := m.targetAddr()
	isServerLocal := m.servers[0].Declared().Destination.Forward == ipvs.Local
	if isServerLocal && host == m.addr().Addr() {
		return true
	}
	host = host.Unmap().WithZone("")
	return host.IsLoopback() || localAddrs[host]
}

// isLocalByKind reports whether a check counts as local whatever its address is. That is so if it reads a file, waits
// for reports, or is tracked. A tracked check may use the network, but its subject is the director and not a server.
func (m *Monitor) isLocalByKind() bool {
	_, readsFiles := m.check.Probe.(fileProbe)
	return m.check.Tracked || readsFiles || m.isPassive()
}
