package rotation

import (
	"slices"

	"luavs/ipvs"
)

// RefusesClients reports whether the kernel refuses all clients of a virtual server because it has rejected a change: it
// lacks the virtual server, or has no server with a weight although the decision has one. The entry is what the kernel
// holds instead, and is nil or the zero Entry if it holds nothing.
func RefusesClients(entry *ipvs.Entry, members []ipvs.Destination) bool {
	if entry == nil || entry.ServiceKey == (ipvs.ServiceKey{}) {
		return true
	}
	isWanted := slices.ContainsFunc(members, func(d ipvs.Destination) bool { return d.Weight > 0 })
	isServed := slices.ContainsFunc(entry.Destinations, func(d ipvs.DestinationEntry) bool { return d.Weight > 0 })
	return isWanted && !isServed
}
