package rotation

import (
	"slices"

	"luavs/engine/health/server"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// Problems, displays and VRRP all ask here whether a virtual server lacks servers for its clients, so that they agree.

// A Pool describes the servers that a virtual server has for its clients. Problems and displays describe the actual
// rotation. VRRP describes the servers before drains and the policy function, which are the same on all directors and
// so must move no VIP.
type Pool struct {
	// IsRejected is the result of [RefusesClients] while the kernel rejects a change.
	IsRejected bool

	// IsEmpty is true if there is no destination for clients, and HasOnlyGuests if all are like a sorry server.
	IsEmpty, HasOnlyGuests bool

	// SomeUp is true if a server can take clients, and SomeOut if one cannot.
	SomeUp, SomeOut bool

	// HasStandIn is true if a removed server still serves.
	HasStandIn bool

	LacksQuorum bool
}

// A Shortage says how a virtual server lacks servers.
type Shortage int

// The shortages.
const (
	NoShortage Shortage = iota
	RejectedByKernel
	NoServer
	OnlySorryServer
	NoQuorum
	NoneUp
)

// Shortage answers the part about servers of the question whether clients are served.
func (p Pool) Shortage() Shortage {
	isNoneUp := p.SomeOut && !p.SomeUp && !p.HasStandIn
	hasFailed := isNoneUp || p.LacksQuorum
	switch {
	case p.IsRejected:
		return RejectedByKernel
	case p.IsEmpty:
		return NoServer
	case p.HasOnlyGuests && hasFailed:
		return OnlySorryServer
	case p.LacksQuorum:
		return NoQuorum
	case isNoneUp:
		return NoneUp
	}
	return NoShortage
}

// RefusesClients reports whether a change that the kernel has rejected causes an outage. That is the case if the
// kernel lacks the virtual server, or has no destination with a positive weight although one is among the members
// (the destinations that it should have).
//
// Pass the entry that the kernel holds as actual. If it holds none, pass nil or the zero Entry.
func RefusesClients(actual *ipvs.Entry, members []ipvs.Destination) bool {
	if actual == nil || actual.ServiceKey == (ipvs.ServiceKey{}) {
		return true
	}

	shouldServe := slices.ContainsFunc(members, func(d ipvs.Destination) bool { return d.Weight > 0 })
	return shouldServe && !ForwardsClients(actual)
}

// ForwardsClients reports whether an entry of the kernel has a destination with a weight. The entry may be nil.
func ForwardsClients(e *ipvs.Entry) bool {
	return e != nil && slices.ContainsFunc(e.Destinations, func(d ipvs.DestinationEntry) bool { return d.Weight > 0 })
}

// ServesWhileDown reports whether a server that is down has a weight among the members, and still responds.
func ServesWhileDown(srv *server.Server, members []ipvs.Destination) bool {
	if !srv.Responds() {
		return false
	}
	member, _ := plan.Find(members, srv.Addr())
	return member.Weight > 0
}
