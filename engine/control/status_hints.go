package control

import (
	"net/netip"
	"slices"
	"strings"

	"luavs/engine/config"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/ipvs/hostcheck"
)

// A hint is advice about something that works, but perhaps not as the operator expects. Unlike a problem, it alerts
// nobody.

// An adviser is a [model.Observer] whose policy has hints that come and go while it runs. CurrentHints must not block.
type adviser interface {
	CurrentHints() []string
}

func currentHints(observer model.Observer) []string {
	if a, ok := observer.(adviser); ok {
		return a.CurrentHints()
	}
	return nil
}

// warnSticky logs once per service that persistence returns clients to a server whose drain has no deadline.
func (s *service) warnSticky() {
	if !s.isSticky() || s.stickyLogged {
		return
	}
	hasNoDeadline := func(d model.Drain) bool { return d.Until.IsZero() }
	if slices.ContainsFunc(s.drains.Draining(), hasNoDeadline) {
		s.stickyLogged = true
		s.env.log.Warn("drain may never finish: persistence returns known clients to a draining server; set a deadline",
			"service", s.decl.Name)
	}
}

// isSticky reports whether persistence returns known clients to draining servers. Then their connections
// may never end.
func (s *service) isSticky() bool {
	return s.drains.Len() > 0 && s.entry.Sysctls.ReturnsClients(s.decl.Spec)
}

// hintForAdminState returns the hint for whoever has just set an admin state. It also says what this admin state means
// for sticky clients.
func (s *service) hintForAdminState(m model.AdminState, v *model.ServiceView) string {
	removesAtOnce := m.Kind == model.AdminMaintenance && len(v.Draining) == 0
	mayKeepClients := v.Spec.Persistence != 0 && !removesAtOnce
	if !mayKeepClients && !m.Sessions {
		return v.Hint
	}
	all := []string{s.entry.SessionsHint(s.decl, m), v.Hint}
	return strings.Join(filter(all, func(text string) bool { return text != "" }), "; ")
}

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
	return config.IneffectiveSettings(s.decl, servers, config.HintDirector{Sysctls: s.entry.Sysctls, Has: addressTest(machine)})
}

// addressTest returns a function that reports whether a machine has an address. An unknown machine may have any.
func addressTest(machine monitor.Machine) func(netip.Addr) bool {
	return func(a netip.Addr) bool { return machine == nil || machine.Addrs()[a] }
}
