package control

import (
	"net/netip"
	"slices"

	"luavs/engine/health/server"
	"luavs/engine/model"
)

// With reload_grace, the code of a replaced config can still set weights. An edit of the file is newer than that code,
// and so outranks it.

// isWeightEdited reports whether the file has given a server another weight, or its first, since this config.
func (c *policyAPI) isWeightEdited(s *service, addr netip.AddrPort) bool {
	if c.l.config.api == c {
		return false
	}
	own := slices.IndexFunc(c.declared, func(d model.Service) bool { return d.Spec.ServiceKey == s.key() })
	return own >= 0 && weightInFile(&c.declared[own], addr) != weightInFile(s.decl, addr)
}

// notInFile is the result of weightInFile for a server that is missing, added or discovered.
const notInFile = -1

func weightInFile(decl *model.Service, addr netip.AddrPort) int {
	for _, srv := range decl.Servers {
		if srv.Destination.Addr == addr {
			return srv.Destination.Weight
		}
	}
	return notInFile
}

// logIgnoredWeight logs once for each server, because a ramp sets many weights.
func (c *policyAPI) logIgnoredWeight(s *service, srv *server.Server, weight int) {
	key := serverKey{s.key(), srv.Addr()}
	if c.outranked[key] {
		return
	}
	c.outranked[key] = true
	c.l.log.Warn("ignoring a weight from an old version of the policy", "service", s.decl.Name, "server", srv.Name(),
		"weight", weight, "declared", srv.Declared().Destination.Weight)
}
