package passive

import (
	"net/netip"

	"luavs/ipvs"
)

// A Signal is a message that the traffic of a real server calls for a test. Its Sign says what was observed.
type Signal struct {
	Service ipvs.ServiceKey
	Server  netip.AddrPort
	Sign    Sign
}

// A Sign is a kind of observation about a server. Greater values are stronger signs of a fault.
type Sign uint8

const (
	// HandshakeDue means only that the server has so many connections that a fault would not show in their count.
	HandshakeDue Sign = iota

	// Doubt means that the server's connection count has jumped, or that it failed as the peer of another server.
	Doubt

	// Pileup means that the count has jumped again without falling in between, which chance rarely causes.
	Pileup

	// FailedHandshake means that the server has stopped answering handshake probes.
	FailedHandshake

	// FailedCheck means that the server has failed a scheduled check.
	FailedCheck

	// Refusal means that the server has refused a connection.
	Refusal
)
