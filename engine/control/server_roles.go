package control

import (
	"net/netip"

	"luavs/engine/model"
)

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
