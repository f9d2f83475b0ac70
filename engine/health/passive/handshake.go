package passive

import (
	"context"
	"math"
	"net/netip"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/feed"
	"luavs/ipvs"
)

// Where connections stay open, the count of a silent server hardly rises, because its old clients leave as fast as new
// ones arrive. So a server with many open connections can get handshake probes. Each begins a TCP connection, and resets
// it before the server's program can accept it.
//
// Running the server's checks more often would not do. They may be costly, and they cannot tell a silent server from
// one whose program pauses. A handshake is answered by the server's kernel, whatever the program is doing.
//
// The probes are optional, because a firewall that limits the rate of connections would then block the checks too.

// handshakeTries is how many handshakes in a row must fail, so that one lost packet raises no suspicion. The tries
// share the patience of the service.
const handshakeTries = 2

// handshakeBackoff spaces out the handshakes with a port that does not accept them.
var handshakeBackoff = feed.Backoff{First: minHandshakeInterval, Max: proveInterval}

// A handshakeHistory holds the results of the latest handshake probes of one server.
type handshakeHistory struct {
	began     time.Time
	isPending bool

	// passDurations has the passes since the last failure, and failures counts the failures since the last pass.
	passDurations recentDurations
	failures      int

	lastFailedTry time.Time
}

// Handshake starts a handshake probe of a server, if its service asks for them. If the probe fails
// although the server has lost no handshake lately, it calls [Set.Suspect]. It suspends no server by itself.
func (s *Set) Handshake(srv *server.Server, now time.Time) {
	settings := srv.Service().Observe
	if settings == nil || settings.Handshake == nil {
		return
	}
	if srv.State() != model.StateUp || s.inquiries[srv] != nil {
		return
	}
	addr, ok := s.handshakeAddr(srv, now)
	if !ok {
		return
	}

	history := s.handshakes[srv]
	if history == nil {
		history = &handshakeHistory{}
		s.handshakes[srv] = history
	}
	if history.isPending || now.Sub(history.began) < handshakeBackoff.Delay(history.failures) {
		return
	}
	history.began = now
	history.isPending = true

	decl := history.nextCheck(settings)
	s.Background(func(ctx context.Context) func() {
		result := tryHandshakes(ctx, &decl, addr)
		return func() {
			history.isPending = false
			if ctx.Err() != nil {
				return // A reload has cancelled the probe, so its result says nothing about the server.
			}
			hasStoppedAnswering := result.Outcome == check.Fail && history.isReliable()
			history.record(result)
			if hasStoppedAnswering {
				s.Suspect(srv, FailedHandshake, time.Now())
			}
		}
	})
}

// handshakeAddr returns the first port of a server that an inquiry would test. That prefers a separate health port,
// whose listen queue the clients cannot fill.
func (s *Set) handshakeAddr(srv *server.Server, now time.Time) (netip.AddrPort, bool) {
	for _, p := range s.probesOf(srv, now) {
		addr := p.port
		if !p.isPortProbe() {
			addr = p.monitor.OnDemand(now).Target(srv.Addr())
		}
		isOfServer := addr.Addr() == srv.Addr().Addr() && addr.Port() != 0

		// If an unproven port refused the handshake, [probe.admit] would take that for the refusal of a client.
		portProbe := s.probes[probeKey{port: addr}]
		isUnproven := portProbe != nil && !portProbe.isProven
		if isOfServer && !isUnproven {
			return addr, true
		}
	}
	return netip.AddrPort{}, false
}

// A handshakeResult is the result of the last try of a probe.
type handshakeResult struct {
	check.Result
	hasFailedTry bool
}

func tryHandshakes(ctx context.Context, decl *model.Check, addr netip.AddrPort) handshakeResult {
	var result handshakeResult
	for range handshakeTries {
		result.Result = monitor.RunCheck(ctx, decl, check.Target{Addr: addr})
		if result.Outcome != check.Fail {
			break
		}
		result.hasFailedTry = true
	}
	return result
}

func (h *handshakeHistory) isAnswering() bool { return len(h.passDurations) > 0 }

// isStale reports whether the last probe is older than any backoff explains, as when the server has been removed.
func (h *handshakeHistory) isStale(now time.Time) bool {
	return now.Sub(h.began) > 2*handshakeBackoff.Max
}

// nextCheck returns the check for one try. It has its full timeout until a pass has shown how far away the server is.
func (h *handshakeHistory) nextCheck(settings *model.Observe) model.Check {
	check := *settings.Handshake
	if h.isAnswering() {
		check.Timeout = max(settings.Patience/handshakeTries, slowFactor*h.passDurations.median())
	}
	return check
}

// isReliable reports whether a failure of the latest probe would be news. A server with a full listen queue or a bad
// link loses handshakes all the time, and testing it each time would get it suspended by chance.
func (h *handshakeHistory) isReliable() bool {
	return h.isAnswering() && h.began.Sub(h.lastFailedTry) >= overloadTime
}

// record notes the result of the latest probe. A probe that could not run is neither a pass nor a failure.
func (h *handshakeHistory) record(result handshakeResult) {
	if result.hasFailedTry {
		h.lastFailedTry = h.began
	}
	switch {
	case isPass(result.Outcome):
		h.passDurations.add(result.Took)
		h.failures = 0
	case result.Outcome == check.Fail:
		h.passDurations = nil
		h.failures++
	}
}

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
