package rotation

import (
	"net/netip"
	"slices"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/ipvs"
)

// SorryServers remembers that the members of a service are what the status calls sorry servers. By the time they leave
// the rotation, a server is up again, and they look like any other address that a policy returns, such as an old site
// in a migration.
type SorryServers struct {
	areInRotation bool
}

// Record notes when a service has only sorry servers, and when a real server gets clients again.
func (ss *SorryServers) Record(s Service) {
	if s.hasServer(s.Members) {
		ss.areInRotation = false
		return
	}
	pool := Pool{
		HasOnlyGuests: true,
		SomeUp:        slices.ContainsFunc(s.Servers, isWorking),
		SomeOut:       slices.ContainsFunc(s.Servers, isOut),
		LacksQuorum:   s.Quorum == model.QuorumLost,
	}
	if pool.Shortage() == OnlySorryServer {
		ss.areInRotation = true
	}
}

// ForgetAfterOutage forgets them if a server is up. Call it only after an up-to-date decision: an
// address that has stayed in spite of that server is the policy's choice.
func (ss *SorryServers) ForgetAfterOutage(s Service) {
	if ss.areInRotation && slices.ContainsFunc(s.Servers, isWorking) {
		ss.areInRotation = false
	}
}

// IsReplaced reports whether a departing address is a sorry server, and the next members include a real server.
func (ss *SorryServers) IsReplaced(s Service, addr netip.AddrPort, next []ipvs.Destination) bool {
	return ss.areInRotation && s.ServerOrRemoved(addr) == nil && s.hasServer(next)
}

// isWorking reports whether a server is up, and is not dead in spite of a force.
func isWorking(srv *server.Server) bool { return srv.State() == model.StateUp && !srv.Failed() }

// isOut reports whether a server is known to be unable to take clients.
func isOut(srv *server.Server) bool { return srv.State() != model.StateUnknown && !isWorking(srv) }
