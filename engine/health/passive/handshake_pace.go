package passive

import (
	"math"
	"net/netip"
	"time"

	"luavs/ipvs"
)

const (
	// A server gets one handshake probe a second for every connectionsPerHandshake active connections, so that the
	// probes are frequent only where many clients are at stake. Below minHandshakeConnections, it gets none.
	connectionsPerHandshake = 100
	minHandshakeConnections = 25
	minHandshakeInterval    = 200 * time.Millisecond

	// maxHandshakeRate limits the handshake probes per second of all servers together, and so their CPU time.
	maxHandshakeRate = 100
)

// handshakeRate returns how many handshake probes a second the connections of a server call for.
func handshakeRate(load ipvs.Load) float64 {
	if load.Weight == 0 || load.Active < minHandshakeConnections {
		return 0
	}
	return min(float64(load.Active)/connectionsPerHandshake, 1/minHandshakeInterval.Seconds())
}

// A handshakePacer says when the servers are due for their handshake probes; see [Set.Handshake].
type handshakePacer struct {
	lastRead time.Time

	// progress says how much of the interval between two probes has passed, from 0 to 1. It has only the servers that
	// get probes.
	progress map[destination]float64
}

type destination struct {
	service ipvs.ServiceKey
	server  netip.AddrPort
}

// findDue takes the loads of all servers that have a [handshakeRate], and returns a signal for each that is due.
func (p *handshakePacer) findDue(now time.Time, loads []ipvs.Load) []Signal {
	elapsed := now.Sub(p.lastRead).Seconds()
	p.lastRead = now
	previous := p.progress
	p.progress = make(map[destination]float64, len(previous))

	var totalRate float64
	for _, load := range loads {
		totalRate += handshakeRate(load)
	}
	slowdown := max(1, totalRate/maxHandshakeRate)

	var signals []Signal
	for i, load := range loads {
		key := destination{load.Service, load.Addr}
		progress, isKnown := previous[key]
		if isKnown {
			progress += elapsed * handshakeRate(load) / slowdown
		} else {
			// Servers with equal loads must not all be due at the same time.
			progress = float64(i) / float64(len(loads))
		}
		if progress >= 1 {
			signals = append(signals, Signal{Service: load.Service, Server: load.Addr, Sign: HandshakeDue})
		}
		p.progress[key] = math.Mod(progress, 1)
	}
	return signals
}
