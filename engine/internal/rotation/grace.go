package rotation

import (
	"net/netip"

	"luavs/engine/drain"
	"luavs/engine/health"
	"luavs/engine/hint"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// Grace returns how long a destination that the policy no longer selects may stay in the table with weight 0, so that
// its connections can finish. The result can change during that time, because it depends on health, sysctls and the
// policy's latest decision.
func (s Service) Grace(addr netip.AddrPort) drain.Grace {
	spec := s.Decl.Spec
	srv := s.Find(addr)
	isServer := srv != nil
	noDrain := s.Decl.NoDrain
	if isServer {
		noDrain = srv.Declared().NoDrain
	}

	switch {
	case noDrain, s.excludes(srv):
		// The policy has asked for immediate removal.
		return drain.NoGrace
	case spec.OnePacket:
		// Each packet is scheduled separately, so there are no connections to finish.
		return drain.NoGrace
	case hint.RefusesClients(spec):
		// The scheduler would refuse the clients that it hashes to a destination with weight 0.
		return drain.NoGrace
	case isServer && srv.CanFinish() && model.Drains(spec):
		// The server is full, or passes the checks of LuaVS like a pod that is only too busy to report readiness.
		return drain.UntilClosed
	case isServer && srv.StillResponds() && model.Drains(spec):
		// The engine shortens this to the server's time to finish.
		return drain.ShortGrace
	case s.isDown(addr):
		return drain.NoGrace
	case !isServer && s.Sysctls.KeepsClients(spec):
		// This is a sorry server, and its clients would never return to the real servers.
		return drain.NoGrace
	case !s.Sysctls.ExpireFlows:
		// The kernel silently drops packets for a deleted destination, so a deadline would leave clients hanging.
		return drain.UntilClosed
	case !model.Drains(spec):
		// Nothing is gained by waiting with UDP or SCTP: the kernel sends the flow's next packet to another server.
		return drain.NoGrace
	}
	return drain.ShortGrace
}

// IsDemoted reports whether a server has lost its role, like a database primary that has become a replica. Its
// connections should be cut, because its clients get only errors until they reconnect.
//
// Not every health check can tell roles apart. A server therefore also counts as demoted if it is down and an
// exclusive decision (see [Service.Exclusive]) has selected a healthy server in its place.
func (s Service) IsDemoted(addr netip.AddrPort, selected []ipvs.Destination) bool {
	srv := s.Find(addr)
	if srv == nil || srv.Health() != health.StateDown {
		return false
	}

	isReplaced := s.excludes(srv) && !plan.Has(selected, addr) && s.hasServerUp(selected)
	return srv.WasStandby() || isReplaced
}
