package monitor

import (
	"net/netip"

	"luavs/checks/check"
	"luavs/engine/health/datapath"
	"luavs/engine/model"
)

// TargetOf returns the target for a check of a real server. Memory is the Memory field of the check's previous result.
func TargetOf(service *model.Service, server *model.Server, memory string) check.Target {
	key := service.Spec.ServiceKey
	return check.Target{
		Addr:    server.Destination.Addr,
		Name:    server.Name,
		Weight:  server.Destination.Weight,
		Service: key.String(),
		VIP:     key.Addr,
		FWMark:  key.FWMark,
		Memory:  memory,
	}
}

// target returns the target of the next run.
func (m *Monitor) target() check.Target {
	server := m.servers[0]
	if m.usesPoller {
		// The poller needs only addresses, and formatting the name of the virtual server would allocate for each run.
		return check.Target{Addr: m.addr(), VIP: server.Service().Spec.Addr}
	}

	memory := m.ownResult().Memory
	if m.check.Shared {
		// The result applies to several servers, so the check must not see the name or the weight of one of them.
		return check.Target{Addr: m.addr(), Memory: memory}
	}
	target := TargetOf(server.Service(), server.Declared(), memory)
	target.Weight = server.Weight()
	return target
}

// targetWithPath returns the target of the next run. If the check goes through IPVS, as client traffic does, the target
// includes the firewall mark that steers its packets to the one server. Package checkpath maintains these marks.
func (s *Set) targetWithPath(m *Monitor) (check.Target, error) {
	target := m.target()
	if !m.check.ViaService {
		return target, nil
	}

	// Such a check is never shared, so the first server is the only one.
	server := m.servers[0]
	path := datapath.PathTo(server.Service().Spec.ServiceKey, server.Declared().Destination)
	mark, err := s.Paths.Mark(path)
	target.PathMark = mark
	return target, err
}

// targetAddr returns the address of the host that replies to the check.
func (m *Monitor) targetAddr() netip.Addr {
	if m.check.ViaService {
		// The check connects to the virtual IP, but it is the real server that replies.
		return m.addr().Addr()
	}
	return m.check.Target(m.addr()).Addr()
}
