package diagnosis

import (
	"net/netip"
	"time"
)

// timerError is by how much two samples can differ about the time of one packet, apart from the time to read them.
const timerError = 1500 * time.Millisecond

// attemptsPerRetry is how many half-open connections of a waiting client there are at most for each that the samples
// catch in a retransmission.
const attemptsPerRetry = 5

// A trail has the half-open and closed connections of earlier samples, about which a single sample says too little.
type trail map[connectionKey]attempt

type connectionKey struct {
	client, virtual netip.AddrPort
	server          netip.Addr
}

// complete adds to a sample what the earlier ones show, and returns the trail for the next.
//
// It marks the half-open connections that have had another packet since, which those of a scan do not. Unlike the
// counters, that works amid other traffic. It also adds the closed connections that the kernel has dropped after ten
// seconds, so that every client counts equally long. A truncated sample is large enough without them.
func (earlier trail) complete(s *Sample) trail {
	next := trail{}
	for server, attempts := range s.attempts {
		for i, a := range attempts {
			if !a.halfOpen && !a.closed {
				continue
			}
			key := connectionKey{netip.AddrPortFrom(a.client, a.clientPort), a.virtual, server}
			if before := earlier[key]; before.halfOpen {
				attempts[i].retried = before.retried || s.showsLaterPacket(a, before)
			}
			next[key] = attempts[i]
		}
	}
	s.dropRareRetries()
	if s.truncated {
		return next
	}
	for key, a := range earlier {
		_, isListed := next[key]
		isRecent := s.readAt.Sub(a.lastPacket) <= clientWindow
		if a.closed && isRecent && !isListed {
			next[key] = a
			s.attempts[key.server] = append(s.attempts[key.server], a)
		}
	}
	return next
}

// showsLaterPacket reports whether a connection has had a packet since an earlier sample. The kernel keeps an entry for
// some seconds after its timer has reached zero, during which its last packet only seems to advance.
func (s *Sample) showsLaterPacket(a, before attempt) bool {
	hasExpired := s.readAt.Sub(a.lastPacket) >= fixedTimeouts[halfOpenState]
	return !hasExpired && a.lastPacket.Sub(before.lastPacket) > timerError+s.Cost
}

// dropRareRetries clears the marks of a client that seldom has one. The half-open health checks of a proxy reuse a port
// now and then, which looks like a retransmission.
func (s *Sample) dropRareRetries() {
	halfOpen, retried := map[netip.Addr]int{}, map[netip.Addr]int{}
	for _, attempts := range s.attempts {
		for _, a := range attempts {
			if a.halfOpen {
				halfOpen[a.client]++
			}
			if a.retried {
				retried[a.client]++
			}
		}
	}
	for _, attempts := range s.attempts {
		for i, a := range attempts {
			attempts[i].retried = a.retried && halfOpen[a.client] <= attemptsPerRetry*retried[a.client]
		}
	}
}
