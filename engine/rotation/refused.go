package rotation

import (
	"slices"

	"luavs/ipvs"
)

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
