package control

import (
	"net/netip"

	"luavs/engine/health/server"
	"luavs/engine/model"
)

// mustAbandon reports whether a server is gone, and stays only because its source's empty list was refused. It must not
// return by passing its checks, because whatever next responds at its address may be another application.
//
// It stays down instead of being removed, because the list may be wrong. Its alert then stays open, no handler of the
// event removed destroys its machine, and an operator can force it up. A server that the last list had taken out stays
// out as it is, so that no remedy restarts it while somebody works on it.
func (s *service) mustAbandon(srv *server.Server) bool {
	if !s.listed.ListsNobody(srv.Origin()) {
		return false
	}
	isOutAlready := srv.Removed() || srv.IsAbandoned() || srv.AdminStateOf(model.OwnerSource).Kind != ""
	return !isOutAlready && srv.IsGone()
}

// abandonGoneServers notes those servers in the lists of their sources.
func (s *service) abandonGoneServers() {
	addrs := map[netip.AddrPort]bool{}
	for _, srv := range s.roster.Listed() {
		if s.mustAbandon(srv) {
			addrs[srv.Addr()] = true
		}
	}
	s.listed.Abandon(addrs)
}
