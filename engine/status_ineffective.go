package engine

import (
	"net/netip"

	"luavs/engine/hint"
	"luavs/engine/internal/ineffective"
	"luavs/engine/model"
	"luavs/engine/monitor"
)

// IneffectiveSettings describes the settings of a virtual server that would have no effect, and what to do about them.
// The machine may be nil. The argument syncs says whether connections are synchronised between directors.
func IneffectiveSettings(s *model.Service, sysctls hint.Sysctls, machine monitor.Machine, syncs bool) []string {
	servers := make([]ineffective.Server, len(s.Servers))
	for i := range s.Servers {
		servers[i] = ineffective.Server{Server: &s.Servers[i], Weight: s.Servers[i].Destination.Weight}
	}
	director := ineffective.Director{Sysctls: sysctls, Syncs: syncs, Has: addressTest(machine)}
	return ineffective.Hints(s, servers, director)
}

// ineffectiveSettings is [IneffectiveSettings] for a running service. It also covers the servers that were discovered
// or added, and the weights that commands and checks have set. It leaves out connection synchronisation, because the
// kernel's rejection of that is already reported as a problem.
func (s *service) ineffectiveSettings(machine monitor.Machine) []string {
	if s.removing {
		return nil
	}
	servers := make([]ineffective.Server, len(s.roster.Listed()))
	for i, srv := range s.roster.Listed() {
		servers[i] = ineffective.Server{
			Server: srv.Declared(),
			Weight: max(srv.Weight(), srv.Destination().Weight),
			Advice: srv.Advice(),
		}
	}
	return ineffective.Hints(s.decl, servers, ineffective.Director{Sysctls: s.sysctls, Has: addressTest(machine)})
}

// addressTest returns a function that reports whether a machine has an address. An unknown machine may have any.
func addressTest(machine monitor.Machine) func(netip.Addr) bool {
	return func(a netip.Addr) bool { return machine == nil || machine.Addrs()[a] }
}
