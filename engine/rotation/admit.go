package rotation

import (
	"net/netip"
	"slices"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/rotation/drain"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// This file has the rules of the Admit stage, which runs whenever the selected destinations (the members) change.
// Each rule is followed by the function that explains its effect for luavs why.

// dropTakenOut removes the servers that are drained or in maintenance, whatever the policy has decided.
func dropTakenOut(s Service, r Rotation) Rotation {
	isTakenOut := (*server.Server).IsTakenOut
	if slices.ContainsFunc(s.Servers, isTakenOut) || slices.ContainsFunc(s.Roster.Removed(), isTakenOut) {
		r.Members = plan.Exclude(r.Members, s.isTakenOut)
	}
	return r
}

func explainAdminState(o outcome) string {
	srv := o.View.Server(o.Addr)
	isTakenOut := srv != nil && srv.AdminState.Kind != ""
	if !isTakenOut || !o.isDropped() {
		return ""
	}
	return srv.State.String() + ": " + srv.Reason
}

// A Departure describes a member that leaves the rotation, and what should happen to its connections.
type Departure struct {
	Destination ipvs.Destination

	// MayDrain is false for a sorry server that must be deleted immediately. If it stayed in the table with weight 0,
	// its clients would continue to reach it, or be refused, instead of returning to the real servers.
	MayDrain bool

	// GraceCause is set if the destination can probably still serve: the policy merely prefers others, it is full, it
	// still responds under fail_open, only the check of its registry fails, or it is a web server. Its connections may
	// then finish even if no drain time applies (see [Service.Grace]). They would otherwise hang, because the kernel
	// does not notify clients when it deletes a destination.
	GraceCause drain.Cause
}

// findDepartures lists the current members that are missing from the new ones.
func findDepartures(s Service, r Rotation) Rotation {
	r.Departures = nil
	for _, d := range subtract(s.Members, r.Members) {
		r.Departures = append(r.Departures, Departure{
			Destination: d,
			MayDrain:    !s.wouldStrandClients(d, r.Members),
			GraceCause:  s.graceCause(d.Addr, r.Members),
		})
	}
	return r
}

func explainDeparture(o outcome) string {
	d := o.drain()
	if o.Selected || d == nil {
		return ""
	}
	return "has weight 0 until its connections finish: " + d.Why
}

// subtract returns the destinations in all whose addresses are not in others. Both lists must be sorted by address.
func subtract(all, others []ipvs.Destination) []ipvs.Destination {
	var rest []ipvs.Destination
	for _, d := range all {
		for len(others) > 0 && others[0].Addr.Compare(d.Addr) < 0 {
			others = others[1:]
		}
		if len(others) == 0 || others[0].Addr != d.Addr {
			rest = append(rest, d)
		}
	}
	return rest
}

// wouldStrandClients reports whether a departing destination is a sorry server that is no longer needed, and whose
// clients the kernel would not move to the next members as long as it is in the table.
func (s Service) wouldStrandClients(d ipvs.Destination, next []ipvs.Destination) bool {
	if !s.Sysctls.KeepsClients(s.Decl.Spec) {
		return false
	}
	if s.ServerOrRemoved(d.Addr) != nil {
		return false
	}

	// The sorry server is no longer needed if it already had no weight, or if real servers are returning.
	return d.Weight == 0 || s.endsOutage(next)
}

// endsOutage reports whether the next members include a real server, whereas the current ones do not.
func (s Service) endsOutage(next []ipvs.Destination) bool {
	return !s.hasServer(s.Members) && s.hasServer(next)
}

// graceCause says why a departing member may finish its connections. It returns no cause if the member may not, or is
// not in the kernel.
func (s Service) graceCause(addr netip.AddrPort, next []ipvs.Destination) drain.Cause {
	if plan.DestinationAt(s.Actual, addr) == nil || s.isTakenOut(addr) || s.Grace(addr) == drain.NoGrace {
		return drain.NoCause
	}

	srv := s.Find(addr)
	switch {
	case s.FinishesRequests(s.Roster.FindRemoved(addr)):
		return drain.Removed
	case srv == nil && s.isSorryServer(addr, next):
		// The address has no health checks, and only a sorry server is assumed to work without them.
		return drain.Deselected
	case srv == nil:
		return drain.NoCause
	case srv.State() == model.StateUp:
		return drain.Deselected
	case s.isDown(addr):
		// Grace has ruled out those that cannot finish.
		return drain.Failed
	}
	return drain.NoCause
}

// isSorryServer reports whether a departing address that is not a server was standing in for the servers. Policies need
// not declare their sorry servers, so an address also counts as one if it leaves just when the first real server
// returns.
func (s Service) isSorryServer(addr netip.AddrPort, next []ipvs.Destination) bool {
	if s.Decl.IsSorryServer(addr) {
		return true
	}
	return s.Settled && s.endsOutage(next)
}
