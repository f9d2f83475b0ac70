package control

import (
	"fmt"
	"net/netip"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/ipvs/plan"
)

// A decision can name servers as primaries and standbys. Several servers that accept writes at once are a split brain.

// namedRoles holds the servers whose role a decision has named. Most services have none and save the memory, so the
// methods accept a nil receiver.
type namedRoles struct{ standbyAddrs, primaryAddrs []netip.AddrPort }

func (r *namedRoles) standbys() []netip.AddrPort {
	if r == nil {
		return nil
	}
	return r.standbyAddrs
}

func (r *namedRoles) primaries() []netip.AddrPort {
	if r == nil {
		return nil
	}
	return r.primaryAddrs
}

// recordRoles records which servers a decision has named as standbys and as primaries.
func (s *service) recordRoles(d model.Decision) {
	s.roles = nil
	if len(d.Standby)+len(d.Primaries) > 0 {
		s.roles = &namedRoles{standbyAddrs: d.Standby, primaryAddrs: d.Primaries}
	}
	for _, addr := range d.Standby {
		if srv := s.server(addr); srv != nil {
			srv.RememberStandby()
		}
	}
}

// splitBrain describes the servers that count as primaries if there are several, and otherwise returns "".
func (s *service) splitBrain() string {
	var names []string
	var serving, idle server.List
	for _, srv := range s.roster.Listed() {
		if !s.countsAsPrimary(srv) {
			continue
		}
		names = append(names, srv.Name())
		if s.getsClients(srv) {
			serving = append(serving, srv)
		} else {
			idle = append(idle, srv)
		}
	}
	if len(names) <= 1 {
		return ""
	}

	const maxNamed = 3
	evidence := textfmt.ShortList(names, maxNamed, ", ") + " all accept writes, so their data may diverge"
	if len(serving) != 1 || len(idle) != 1 {
		return evidence
	}
	current, rival := serving[0], idle[0]
	if current.Doubt() == model.DoubtBusy {
		evidence = fmt.Sprintf("%s accepts writes, and %s is too full to report its role", rival.Name(), current.Name())
	}
	if rival.State() != model.StateUp {
		// The command would leave the clients without a server.
		return evidence
	}
	return fmt.Sprintf("%s. Only if %s has the current data, move the clients with: luavs maintenance %s --service %s",
		evidence, rival.Name(), textfmt.ShellWord(current.Addr().String()), textfmt.ShellWord(s.key().String()))
}

// countsAsPrimary reports whether a server may be accepting writes. The policy's decision names such servers, but it
// overlooks those that are full or that their registry has taken down.
func (s *service) countsAsPrimary(srv *server.Server) bool {
	isUp := srv.State() == model.StateUp
	switch {
	case isUp && plan.HasAddr(s.roles.primaries(), srv.Addr()):
		return true
	case isUp && srv.Doubt() == model.DoubtBusy:
		return srv.View(nil).Role() == model.RolePrimary
	}
	return srv.FailsInRegistry() && !srv.IsTakenOut() && srv.View(nil).ClaimsPrimary()
}
