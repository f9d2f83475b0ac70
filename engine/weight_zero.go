package engine

import (
	"net/netip"
	"slices"
	"strings"

	"luavs/engine/health"
	"luavs/engine/hint"
	"luavs/engine/model"
	"luavs/ipvs"
)

// excludeLost returns members without those with weight 0 that cannot serve, if the kernel would still
// give them clients: servers that are down, and those that nobody checks, such as a sorry server that is
// not needed.
func excludeLost(members []ipvs.Destination, spec ipvs.Service, sysctls hint.Sysctls, canServe func(netip.AddrPort) bool) []ipvs.Destination {
	if !sysctls.KeepsClients(spec) {
		return members
	}
	return slices.DeleteFunc(slices.Clone(members), func(d ipvs.Destination) bool { return d.Weight == 0 && !canServe(d.Addr) })
}

// servable is excludeLost for the servers of a service.
func (s *service) servable(members []ipvs.Destination) []ipvs.Destination {
	index := s.servers.Index()
	return excludeLost(members, s.decl.Spec, s.sysctls, func(addr netip.AddrPort) bool {
		srv := index.Find(0, addr)
		return srv != nil && srv.Health() != health.StateDown
	})
}

// isSorry reports whether a destination that no text declares makes way for the next members, and would
// keep clients from them if it drained: those would go on seeing a sorry page, or be refused.
func (s *service) isSorry(d ipvs.Destination, next []ipvs.Destination) bool {
	hasDeclared := func(all []ipvs.Destination) bool {
		return slices.ContainsFunc(all, func(d ipvs.Destination) bool { return d.Weight > 0 && s.serverOrRemoved(d.Addr) != nil })
	}
	return s.sysctls.KeepsClients(s.decl.Spec) && (d.Weight == 0 || !hasDeclared(s.members) && hasDeclared(next))
}

// useSysctls applies the variables of the kernel as they were just read. Others may change them at any
// time.
func (l *loop) useSysctls(s *service, now hint.Sysctls) {
	if s.sysctls != now {
		s.sysctls = now
		l.changes.add(s, inputChanged) // other servers may stay with weight 0
	}
}

// warnSticky logs once per service that persistence returns clients to its draining servers.
func (l *loop) warnSticky(s *service) {
	if s.isSticky() && !s.stickyLogged {
		s.stickyLogged = true
		l.log.Warn("drain may never finish: "+s.sysctls.OfDrain(s.decl.Spec), "service", s.decl.Name)
	}
}

// isSticky reports whether persistence returns known clients to draining servers. Then their connections
// may never end.
func (s *service) isSticky() bool { return s.drains.Len() > 0 && s.sysctls.ReturnsClients(s.decl.Spec) }

// hint says which clients get no service now, lose it when the next server leaves, or may get another
// server from other directors; empty if none do.
func (s *service) hint(draining []model.Drain) string {
	var all []string
	hasWeightZero := len(draining) > 0 || slices.ContainsFunc(s.members, func(d ipvs.Destination) bool { return d.Weight == 0 })
	if text := s.sysctls.OfDrain(s.decl.Spec); text != "" && hasWeightZero {
		all = append(all, text)
	}
	if text := s.sysctls.OfRemoval(s.decl.Spec); text != "" {
		all = append(all, text)
	}
	if text := s.sysctls.OfConnections(s.decl.Spec); text != "" && s.removals.affectClients(len(draining) > 0) {
		all = append(all, text)
	}
	if text := s.order.Hint(); text != "" {
		all = append(all, text)
	}
	if !s.sysctls.Proxy {
		all = append(all, hint.OfServers(s.decl.Spec, slices.Concat(s.members, s.decl.Adds))...)
	}
	return strings.Join(all, "; ")
}
