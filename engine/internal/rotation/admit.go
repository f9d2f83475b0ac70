package rotation

import (
	"net/netip"
	"slices"

	"luavs/engine/drain"
	"luavs/engine/health"
	"luavs/engine/hint"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/ipvs"
)

// dropMarked leaves out the servers that are drained or in maintenance. That outranks every decision.
func dropMarked(s Service, r Rotation) Rotation {
	if slices.ContainsFunc(s.Servers, (*server.Server).IsMarked) {
		r.Members = plan.Exclude(r.Members, s.markTest())
	}
	return r
}

// markTest returns a function that reports whether the server with an address is drained or in maintenance.
func (s Service) markTest() func(netip.AddrPort) bool {
	find := s.finder()
	return func(addr netip.AddrPort) bool {
		srv := find(addr)
		return srv != nil && srv.IsMarked()
	}
}

func explainMark(c outcome) string {
	srv := c.View.Server(c.Addr)
	if !c.isDropped() || srv == nil || srv.Mark.Kind == "" {
		return ""
	}
	return srv.State.String() + ": " + srv.Reason
}

// A Departure is a member that leaves the rotation, and what becomes of its connections.
type Departure struct {
	Destination ipvs.Destination

	// MayDrain is false for a sorry server that would keep clients from the next members if it drained: those
	// would continue to see a sorry page, or be refused.
	MayDrain bool

	// Deselected is true if it is healthy and leaves only because the policy prefers others, or if it fails only in
	// its registry. Its connections may then finish although no drain time is set, see [Service.Grace]. The kernel
	// notifies no client when it deletes a destination, so they would hang.
	Deselected bool
}

// findDepartures finds the present members that are missing from the next ones.
func findDepartures(s Service, r Rotation) Rotation {
	r.Departures = nil
	for _, d := range missingFrom(r.Members, s.Members) {
		r.Departures = append(r.Departures, Departure{
			Destination: d,
			MayDrain:    !s.wouldStrandClients(d, r.Members),
			Deselected:  s.isDeselected(d.Addr, r.Members) && s.Grace(d.Addr) != drain.NoGrace,
		})
	}
	return r
}

// missingFrom returns the destinations of before whose addresses are not in next. Both are sorted by address.
func missingFrom(next, before []ipvs.Destination) (missing []ipvs.Destination) {
	for _, d := range before {
		for len(next) > 0 && next[0].Addr.Compare(d.Addr) < 0 {
			next = next[1:]
		}
		if len(next) == 0 || next[0].Addr != d.Addr {
			missing = append(missing, d)
		}
	}
	return missing
}

// wouldStrandClients reports whether a destination that is not a server makes way for the next members, and the
// kernel would keep sending it clients at weight 0.
func (s Service) wouldStrandClients(d ipvs.Destination, next []ipvs.Destination) bool {
	if !s.Sysctls.KeepsClients(s.Decl.Spec) || s.ServerOrRemoved(d.Addr) != nil {
		return false
	}
	return d.Weight == 0 || s.serversReturn(next)
}

// serversReturn reports whether the next members have a server after a time without one.
func (s Service) serversReturn(next []ipvs.Destination) bool {
	return !s.hasServer(s.Members) && s.hasServer(next)
}

// isDeselected reports whether a departing member is healthy and in the kernel. Of the addresses that are not
// servers, that can only be said of a sorry server.
func (s Service) isDeselected(addr netip.AddrPort, next []ipvs.Destination) bool {
	if plan.DestinationAt(s.Actual, addr) == nil {
		return false
	}
	if srv := s.Servers.Find(addr); srv != nil {
		return srv.State() == health.StateUp || srv.FailsOnlyInRegistry() && !srv.IsMarked()
	}
	isSorryServer := slices.ContainsFunc(s.Decl.Adds, func(d ipvs.Destination) bool { return d.Addr == addr })
	return isSorryServer || s.Settled && s.serversReturn(next)
}

// Grace returns how long a deselected destination may keep its connections. Health, sysctls and the policy can
// all shorten that while it drains.
func (s Service) Grace(addr netip.AddrPort) drain.Grace {
	spec, srv, noDrain := s.Decl.Spec, s.Servers.Find(addr), s.Decl.NoDrain
	if srv != nil {
		noDrain = srv.Declared().NoDrain
	}
	switch {
	case noDrain, s.Exclusive, spec.OnePacket, hint.RefusesClients(spec):
		return drain.NoGrace
	case srv != nil && srv.FailsOnlyInRegistry() && model.Drains(spec): // such as a pod that is too busy to be ready
		return drain.UntilClosed
	case s.isDown(addr):
		return drain.NoGrace
	case srv == nil && s.Sysctls.KeepsClients(spec): // its clients would never leave the sorry server
		return drain.NoGrace
	case !s.Sysctls.ExpireFlows: // a deadline would leave the remaining clients hanging
		return drain.UntilClosed
	case !model.Drains(spec): // the next packet of a flow goes to another server
		return drain.NoGrace
	}
	return drain.ShortGrace
}

// IsDemoted reports whether a server has lost its role, so that its clients get only errors until they reconnect. If no
// check tells roles apart, that holds for a server that is down and that an exclusive decision has replaced.
func (s Service) IsDemoted(addr netip.AddrPort, selected []ipvs.Destination) bool {
	srv := s.Servers.Find(addr)
	if srv == nil || srv.Health() != health.StateDown {
		return false
	}
	isReplaced := s.Exclusive && !plan.Has(selected, addr) && s.hasServerUp(selected)
	return srv.WasStandby() || isReplaced
}

func explainDeparture(c outcome) string {
	at, drains := slices.BinarySearchFunc(c.View.Draining, c.Addr, func(d model.Drain, a netip.AddrPort) int { return d.Destination.Addr.Compare(a) })
	if !drains || c.Selected {
		return ""
	}
	return "has weight 0 until its connections finish: " + c.View.Draining[at].Why
}
