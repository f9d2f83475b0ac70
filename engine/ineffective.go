package engine

import (
	"net/netip"

	"luavs/engine/hint"
	"luavs/engine/internal/ineffective"
	"luavs/engine/monitor"
)

// IneffectiveSettings says which settings of a virtual server would have no effect, and what to do. The machine may be
// nil. With syncs, connections are synchronised between directors.
func IneffectiveSettings(s *Service, sysctls hint.Sysctls, machine monitor.Machine, syncs bool) []string {
	servers := make([]ineffective.Server, len(s.Servers))
	for i := range s.Servers {
		servers[i] = ineffective.Server{Server: &s.Servers[i], Weight: s.Servers[i].Destination.Weight}
	}
	return ineffective.Hints(s, servers, ineffective.Director{Sysctls: sysctls, Syncs: syncs, Has: ownerOf(machine)})
}

// ineffectiveSettings does the same for a running service. It also knows the servers that were discovered or added, and
// the weights that commands and checks have set. It leaves out sync, since the kernel's rejection is a problem by then.
func (s *service) ineffectiveSettings(machine monitor.Machine) []string {
	if s.removing {
		return nil
	}
	servers := make([]ineffective.Server, len(s.servers))
	for i, srv := range s.servers {
		servers[i] = ineffective.Server{Server: srv.Declared(), Weight: max(srv.Weight(), srv.Destination().Weight), Advice: srv.Advice()}
	}
	return ineffective.Hints(s.decl, servers, ineffective.Director{Sysctls: s.sysctls, Has: ownerOf(machine)})
}

// ownerOf returns a function that reports whether a machine has an address. An unknown machine may have any.
func ownerOf(machine monitor.Machine) func(netip.Addr) bool {
	return func(a netip.Addr) bool { return machine == nil || machine.Addrs()[a] }
}
