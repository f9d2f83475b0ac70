package rotation

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/pool/roster"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/plan"
)

// A Service is the input of the rules: a snapshot of one virtual server. The rules never modify it.
type Service struct {
	// Decl is the virtual server as the policy declares it.
	Decl *model.Service

	// Servers are its real servers, with their health.
	Servers server.List

	// Find returns the one of Servers that has an address, or nil. The rules call it for every member, so it must not
	// search the whole list.
	Find func(netip.AddrPort) *server.Server

	// Roster also has the servers that are no longer listed, but may still get clients.
	Roster *roster.Roster

	// Sysctls are the kernel settings that determine what happens to clients when their server leaves the rotation.
	Sysctls hostcheck.Sysctls

	// Now is needed only for the time window of the policy's max_change setting, and for the pace of weights.
	Now time.Time

	// WrittenAt is when LuaVS last changed the entry. It is zero if new weights must not wait.
	WrittenAt time.Time

	// Members are the destinations that are currently selected, sorted by address.
	Members []ipvs.Destination

	// Quorum says whether enough servers were up at the last decision.
	Quorum model.Quorum

	// Settled is true once the policy's first decision has been applied.
	Settled bool

	// Exclusive is true if the last decision forbids deselected servers to finish their connections, as is needed
	// for a database that must not have two writers.
	Exclusive bool

	// Leaving is true if the policy no longer declares the virtual server, so that it is being deleted.
	Leaving bool

	// ExpectsServers reports whether new servers are still being checked and are worth waiting for. If it is nil, no
	// decision waits.
	ExpectsServers func() bool

	// Actual is the entry that the kernel holds, or nil if it does not have the virtual server.
	Actual *ipvs.Entry

	// Applied is the entry that LuaVS last wrote. It differs from Actual if another program has changed the table.
	Applied *ipvs.Entry

	// Draining are the former members that stay in the table with weight 0 until their connections finish.
	Draining []model.Drain

	// Step records the removals that count towards max_change in the current time window.
	Step plan.ChangeStep

	// Rejected is true if the kernel has rejected the last change.
	Rejected bool

	// BackupAt has the addresses of this host while it is a VRRP backup for the virtual server's address. It is nil
	// otherwise.
	BackupAt map[netip.Addr]bool
}

// ServerOrRemoved returns the server with an address, even if it has been removed and is only still in rotation.
// It returns nil if the address does not belong to a server.
func (s Service) ServerOrRemoved(addr netip.AddrPort) *server.Server {
	return cmp.Or(s.Find(addr), s.Roster.FindRemoved(addr))
}

// isDown reports whether the server with an address is known to be down.
func (s Service) isDown(addr netip.AddrPort) bool {
	srv := s.ServerOrRemoved(addr)
	return srv != nil && srv.Health() == model.StateDown
}

// hasServer reports whether one of the members is a real server with a positive weight. A sorry server, which only
// stands in during an outage, does not count.
func (s Service) hasServer(members []ipvs.Destination) bool {
	return slices.ContainsFunc(members, func(d ipvs.Destination) bool {
		return d.Weight > 0 && s.ServerOrRemoved(d.Addr) != nil
	})
}

// hasServerUp reports whether one of the members has a positive weight, is up, and is not dead in spite of a force.
func (s Service) hasServerUp(members []ipvs.Destination) bool {
	return slices.ContainsFunc(members, func(d ipvs.Destination) bool {
		srv := s.Find(d.Addr)
		return d.Weight > 0 && srv != nil && srv.Health() == model.StateUp && !srv.Failed()
	})
}

// isTakenOut reports whether the server with an address is drained or in maintenance.
func (s Service) isTakenOut(addr netip.AddrPort) bool {
	srv := s.ServerOrRemoved(addr)
	return srv != nil && srv.IsTakenOut()
}

// mayServe reports whether a server is neither down nor drained nor in maintenance. That includes a server that has
// not been checked yet.
func mayServe(srv *server.Server) bool {
	return srv.Health() != model.StateDown && !srv.IsTakenOut()
}
