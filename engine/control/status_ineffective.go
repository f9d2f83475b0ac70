package control

import (
	"net/netip"

	"luavs/engine/config"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/ipvs/hostcheck"
)

// IneffectiveSettings describes the settings of a virtual server that would have no effect, and what to do about them.
// The machine may be nil. The argument syncs says whether connections are synchronised between directors.
func IneffectiveSettings(s *model.Service, sysctls hostcheck.Sysctls, machine monitor.Machine, syncs bool) []string {
	servers := make([]config.HintServer, len(s.Servers))
	for i := range s.Servers {
		servers[i] = config.HintServer{Server: &s.Servers[i], Weight: s.Servers[i].Destination.Weight}
	}
	director := config.HintDirector{Sysctls: sysctls, Syncs: syncs, Has: addressTest(machine)}
	return config.IneffectiveSettings(s, servers, director)
}

// ineffectiveSettings is [IneffectiveSettings] for a running service. It also covers the servers that were discovered
// or added, and the weights that commands and checks have set. It leaves out connection synchronisation, because the
// kernel's rejection of that is already reported as a problem.
func (s *service) ineffectiveSettings(machine monitor.Machine) []string {
	if s.removing {
		return nil
	}
	servers := make([]config.HintServer, len(s.roster.Listed()))
	for i, srv := range s.roster.Listed() {
		servers[i] = config.HintServer{
			Server: srv.Declared(),
			Weight: max(srv.Weight(), srv.Destination().Weight),
			Advice: srv.Advice(),
		}
	}
	return config.IneffectiveSettings(s.decl, servers, config.HintDirector{Sysctls: s.sysctls, Has: addressTest(machine)})
}

// addressTest returns a function that reports whether a machine has an address. An unknown machine may have any.
func addressTest(machine monitor.Machine) func(netip.Addr) bool {
	return func(a netip.Addr) bool { return machine == nil || machine.Addrs()[a] }
}
