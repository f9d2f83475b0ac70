package observe

import (
	"net/netip"

	"luavs/ipvs"
)

// A Signal is a message that the traffic of a real server looks wrong. Its Sign says what was observed.
type Signal struct {
	Service ipvs.ServiceKey
	Server  netip.AddrPort
	Sign    Sign
}

// A Sign is a kind of observation that casts suspicion on a server. Greater values are stronger signs.
type Sign uint8

const (
	// Doubt means that the server's connection count has jumped, or that it failed as the peer of another server.
	Doubt Sign = iota

	// Pileup means that the count has jumped again without falling in between, which chance rarely causes.
	Pileup

	// FailedCheck means that the server has failed a scheduled check.
	FailedCheck

	// Refusal means that the server has refused a connection.
	Refusal
)
