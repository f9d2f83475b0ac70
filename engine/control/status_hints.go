package control

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/engine/config"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/ipvs"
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
func (s *service) isSticky() bool { return s.drains.Len() > 0 && s.sysctls.ReturnsClients(s.decl.Spec) }

// hintForAdminState returns the hint for whoever has just set an admin state. It also says what this admin state means
// for sticky clients.
func (s *service) hintForAdminState(m model.AdminState, v *model.ServiceView) string {
	removesAtOnce := m.Kind == model.AdminMaintenance && len(v.Draining) == 0
	mayKeepClients := v.Spec.Persistence != 0 && !removesAtOnce
	if !mayKeepClients && !m.Sessions {
		return v.Hint
	}
	all := []string{s.sessionsHint(m), v.Hint}
	return strings.Join(filter(all, func(text string) bool { return text != "" }), "; ")
}

// sessionsHint is empty if sticky clients fare as the operator must expect.
func (s *service) sessionsHint(m model.AdminState) string {
	returnsClients := s.sysctls.ReturnsClients(s.decl.Spec)
	switch {
	case m.Sessions == returnsClients:
		return ""
	case returnsClients:
		return "persistence returns known clients to this server only until it is removed, at the latest when it has no open " +
			"connection; --sessions waits for them, and sysctl -w net.ipv4.vs.expire_quiescent_template=1 moves them immediately"
	case s.decl.Spec.Persistence == 0:
		return "--sessions has no effect in " + s.decl.Name + ", which has no persistence"
	case s.sysctls.Proxy:
		return "--sessions needs IPVS; the built-in proxy moves the clients of a draining server with their next connection"
	}
	return "--sessions has no effect, because net.ipv4.vs.expire_quiescent_template=1 moves the clients of a draining server"
}

// hint returns advice for the operator about clients that get no service now, will lose it when the next server leaves,
// or may reach a different server through other directors. It returns "" if there is nothing to say.
func (s *service) hint(draining []model.Drain) string {
	spec := s.decl.Spec
	var all []string
	lacksWeight := func(d ipvs.Destination) bool { return d.Weight == 0 }
	hasWeightZero := len(draining) > 0 || slices.ContainsFunc(s.members, lacksWeight)
	if text := s.sysctls.OfDrain(spec); text != "" && hasWeightZero {
		all = append(all, text)
	}
	if text := s.sysctls.OfRemoval(spec); text != "" {
		all = append(all, text)
	}
	if text := s.sysctls.OfConnections(spec); text != "" && s.removals.affectClients(len(draining) > 0) {
		all = append(all, text)
	}
	if text := s.hashOrder.Hint(); text != "" {
		all = append(all, text)
	}
	if !s.sysctls.Proxy {
		all = append(all, hostcheck.ServerHints(spec, slices.Concat(s.members, s.decl.SorryServers))...)
	}
	return strings.Join(all, "; ")
}

// strandedTimeout is how long clients can remain tied to a removed server: the kernel's default timeout for
// established TCP connections.
const strandedTimeout = 15 * time.Minute

// removals tracks whether clients of a service may still be tied to a server that has left it, so that idle and stable
// services get no hint about such clients.
type removals struct {
	hadClients bool
	// last is when a server was last removed from the kernel.
	last time.Time
}

// recordReading records whether a reading of the kernel shows that the service has had clients.
func (r *removals) recordReading(e *ipvs.Entry) {
	if e != nil && e.Stats.Connections > 0 {
		r.hadClients = true
	}
}

// recordChange records whether a change that was made in the kernel has removed a server.
func (r *removals) recordChange(before, after *ipvs.Entry) {
	if before != nil && after != nil && lacksServerOf(after, before) {
		r.last = time.Now()
	}
}

// lacksServerOf reports whether other has a destination that e does not have. Both must be sorted by address.
func lacksServerOf(e, other *ipvs.Entry) bool {
	wanted := other.Destinations
	for i := range e.Destinations {
		if len(wanted) > 0 && wanted[0].Addr == e.Destinations[i].Addr {
			wanted = wanted[1:]
		}
	}
	return len(wanted) > 0
}

// affectClients reports whether a service with clients has lost a server recently, or is about to.
func (r *removals) affectClients(isDraining bool) bool {
	if !r.hadClients {
		return false
	}
	return isDraining || time.Since(r.last) < strandedTimeout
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
	return config.IneffectiveSettings(s.decl, servers, config.HintDirector{Sysctls: s.sysctls, Has: addressTest(machine)})
}

// addressTest returns a function that reports whether a machine has an address. An unknown machine may have any.
func addressTest(machine monitor.Machine) func(netip.Addr) bool {
	return func(a netip.Addr) bool { return machine == nil || machine.Addrs()[a] }
}
