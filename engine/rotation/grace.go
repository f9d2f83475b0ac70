package rotation

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/rotation/drain"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/plan"
)

// timeToShutDown is how long a web server that has failed keeps its connections. It is shorter than the time of a
// removed server, because clients with keep-alive get errors meanwhile if the failure is real.
const timeToShutDown = 15 * time.Second

// FinishesRequests reports whether a server, which may be nil, keeps its connections for a while when it fails or is
// removed. Only a web server does, because a graceful shutdown begins with a failing health page. Any other server may
// be a database, which must not keep its writers beside a successor.
func (s Service) FinishesRequests(srv *server.Server) bool {
	if srv == nil || !srv.HasHealthPage() {
		return false
	}
	decl, spec := srv.Declared(), s.Decl.Spec
	// A removed server has not inherited a drain = 0 that was set in the same edit.
	inheritsNoDrain := decl.Drain == 0 && s.Decl.NoDrain
	forbidsDrain := decl.NoDrain || inheritsNoDrain
	mayBeSecondWriter := s.excludes(srv) || srv.WasStandby()
	zeroMovesClients := model.Drains(spec) && !s.Sysctls.KeepsClients(spec)
	return zeroMovesClients && !forbidsDrain && !mayBeSecondWriter && !srv.HasStoppedServing()
}

// TimeToFinish returns how long a server that is down keeps its connections, if it may keep them at all.
func (s Service) TimeToFinish(srv *server.Server) time.Duration {
	if !s.FinishesRequests(srv) {
		return srv.TimeToFinish()
	}
	// A long drain time is meant for healthy servers, so only a shorter one counts.
	limit := max(timeToShutDown, srv.TimeToFinish())
	return min(limit, cmp.Or(srv.Declared().Drain, limit))
}

// Grace returns how long a destination to which no drain time applies may stay in the table with weight 0, so that its
// connections can finish. The result can change during that time, because it depends on health, sysctls and the
// policy's latest decision. For a server that is down, the engine shortens it to [Service.TimeToFinish].
func (s Service) Grace(addr netip.AddrPort) drain.Grace {
	spec := s.Decl.Spec
	srv := s.Find(addr)
	isServer := srv != nil
	noDrain := s.Decl.NoDrain
	if isServer {
		noDrain = srv.Declared().NoDrain
	}

	switch {
	case s.FinishesRequests(s.Roster.FindRemoved(addr)):
		return drain.ShortGrace
	case noDrain, s.excludes(srv):
		// The policy has asked for immediate removal.
		return drain.NoGrace
	case spec.OnePacket:
		// Each packet is scheduled separately, so there are no connections to finish.
		return drain.NoGrace
	case hostcheck.RefusesClients(spec):
		// The scheduler would refuse the clients that it hashes to a destination with weight 0.
		return drain.NoGrace
	case isServer && srv.CanFinish() && model.Drains(spec):
		// The server is full, or passes the checks of LuaVS like a pod that is only too busy to report readiness.
		return drain.UntilClosed
	case isServer && s.isDown(addr) && srv.Responds() && model.Drains(spec):
		// With fail_open = true, even a late server may finish, and keeps its sticky clients meanwhile.
		return drain.ShortGrace
	case isServer && s.isDown(addr) && s.isOverloaded(srv) && model.Drains(spec) && !s.Sysctls.KeepsClients(spec):
		// An overloaded server is not silent, but about to finish a queue of requests.
		return drain.ShortGrace
	case s.isDown(addr) && s.FinishesRequests(srv):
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

// isOverloaded reports whether a server times out together with another. One that does so alone is taken for frozen.
func (s Service) isOverloaded(srv *server.Server) bool {
	isAlsoBusy := func(other *server.Server) bool { return other != srv && other.IsBusy() }
	return srv.IsBusy() && slices.ContainsFunc(s.Servers, isAlsoBusy)
}

// IsDemoted reports whether a server has lost its role, like a database primary that has become a replica. Its
// connections should be cut, because its clients get only errors until they reconnect.
//
// Not every health check can tell roles apart. A server therefore also counts as demoted if it is down and an
// exclusive decision (see [Service.Exclusive]) has selected a healthy server in its place.
func (s Service) IsDemoted(addr netip.AddrPort, selected []ipvs.Destination) bool {
	srv := s.Find(addr)
	if srv == nil || srv.Health() != model.StateDown {
		return false
	}

	isReplaced := s.excludes(srv) && !plan.Has(selected, addr) && s.hasServerUp(selected)
	return srv.WasStandby() || isReplaced
}
