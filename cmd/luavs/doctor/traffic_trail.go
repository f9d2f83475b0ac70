package doctor

import (
	"net/netip"
	"time"
)

// timerError is by how much two samples can differ about the time of one packet, apart from the time to read them.
const timerError = 1500 * time.Millisecond

// A trail has what earlier samples have shown, and a single one does not.
type trail struct {
	attempts      map[connectionKey]attempt // half-open or closed
	servedClients map[netip.Addr]time.Time
}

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
	next := trail{map[connectionKey]attempt{}, s.servedClients}
	for server, attempts := range s.attempts {
		for i, a := range attempts {
			if !a.halfOpen && !a.closed {
				continue
			}
			if at := earlier.servedClients[a.client]; at.After(s.servedClients[a.client]) {
				s.servedClients[a.client] = at // A client remains known for as long as it keeps trying.
			}
			key := connectionKey{netip.AddrPortFrom(a.client, a.clientPort), a.virtual, server}
			if before := earlier.attempts[key]; before.halfOpen {
				attempts[i].retried = before.retried || s.showsLaterPacket(a, before)
			}
			next.attempts[key] = attempts[i]
		}
	}
	if s.truncated {
		return next
	}
	for key, a := range earlier.attempts {
		_, isListed := next.attempts[key]
		isRecent := s.readAt.Sub(a.lastPacket) <= clientWindow
		if a.closed && isRecent && !isListed {
			next.attempts[key] = a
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
