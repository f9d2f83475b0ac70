package model

import (
	"time"

	"luavs/ipvs"
)

// Drain is a destination that is being removed gracefully. It stays in the kernel with weight 0, so that it gets no
// new clients, for as long as it has active connections.
type Drain struct {
	// Destination has the weight that the server had while it was in rotation.
	Destination ipvs.Destination

	// Why is the reason for the removal, as it is shown to operators.
	Why string

	Since time.Time

	// Until is when the remaining connections are cut off. It is zero if there is no deadline.
	Until time.Time

	// Active and Inactive are the connection counts from the last time that the kernel was read.
	Active, Inactive uint32

	// Sessions is how many sticky clients the drain waits for; see [AdminState.Sessions].
	Sessions uint32
}

// Drains reports whether the destinations of a service can be drained. Those of UDP, SCTP and one-packet services are
// removed immediately instead, as kube-proxy does.
func Drains(s ipvs.Service) bool {
	mayCarryTCP := s.Protocol == ipvs.TCP || s.FWMark > 0
	return mayCarryTCP && !s.OnePacket
}
