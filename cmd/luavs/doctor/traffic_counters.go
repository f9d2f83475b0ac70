package doctor

import "luavs/ipvs"

// Sizes of a SYN with its IPv4 header. Scanners send smaller ones, without options.
const (
	smallestSYN = 52 // Windows; also the size of a reset with timestamps
	usualSYN    = 60 // Linux and BSD
	largestSYN  = 68
	ipv6Extra   = 20
)

// errorHeaders is by how much an ICMP error is larger than the packet that it quotes.
var errorHeaders = map[ipvs.Family]int{ipvs.INET: 28, ipvs.INET6: 48}

// refusalSize is the size of the reset with which a closed port answers a SYN, with its IPv4 header.
const refusalSize = 40

// maxRefusedSYNs is how often a client sends a SYN that is refused. Only Windows repeats it.
const maxRefusedSYNs = 5

// maxSYNs is how often a client sends the SYN of one connection at most.
const maxSYNs = 12

// enoughUnanswered is how many connections are evidence even if their clients do not repeat the SYN.
const enoughUnanswered = 5

// A volume is the packets of one direction.
type volume struct {
	packets, bytes uint64
}

// meanSize returns the mean size of the packets, as if they were IPv4.
func (v volume) meanSize(family ipvs.Family) int {
	size := int(v.bytes / max(1, v.packets))
	if family == ipvs.INET6 {
		size -= ipv6Extra
	}
	return size
}

// counters are the traffic of one server in some period.
type counters struct {
	connections uint64
	in, out     volume
}

func countersOf(s ipvs.Stats) counters {
	return counters{s.Connections, volume{s.InPackets, s.InBytes}, volume{s.OutPackets, s.OutBytes}}
}

// since returns the traffic since an earlier reading. Counters start again if they are zeroed.
func (c counters) since(before counters) counters {
	if c.connections < before.connections || c.in.bytes < before.in.bytes || c.out.bytes < before.out.bytes {
		return c
	}
	return counters{
		connections: c.connections - before.connections,
		in:          volume{c.in.packets - before.in.packets, c.in.bytes - before.in.bytes},
		out:         volume{c.out.packets - before.out.packets, c.out.bytes - before.out.bytes},
	}
}

func (c counters) plus(more counters) counters {
	return counters{
		connections: c.connections + more.connections,
		in:          volume{c.in.packets + more.in.packets, c.in.bytes + more.in.bytes},
		out:         volume{c.out.packets + more.out.packets, c.out.bytes + more.out.bytes},
	}
}

// withoutBounces returns the traffic without the ICMP errors about undeliverable SYN-ACKs, which the kernel counts as
// packets from clients. A SYN is as large as its SYN-ACK, and an error has two more headers, so the surplus of bytes
// gives their number.
func (c counters) withoutBounces(family ipvs.Family) counters {
	isSYNACK := c.hasReplies(family) && c.out.meanSize(family) >= smallestSYN
	if !isSYNACK || c.in.meanSize(family) <= c.out.meanSize(family) {
		return c
	}
	synSize := c.out.bytes / c.out.packets
	bounces := (c.in.bytes - c.in.packets*synSize) / uint64(errorHeaders[family])
	if bounces > c.in.packets {
		return c // The surplus is payload.
	}
	syns := c.in.packets - bounces
	c.in = volume{syns, syns * synSize}
	return c
}

// mayBeUnanswered reports whether there was no payload, and no reply that is sure to have arrived. A server whose
// SYN-ACKs are lost sends at least one for each SYN. The kernel counts the ICMP errors of a server's firewall, or of
// a server without its tunnel, as replies, but they are larger than a SYN-ACK.
func (c counters) mayBeUnanswered(family ipvs.Family, forward ipvs.ForwardMethod) bool {
	mayLackTunnel := forward == ipvs.Tunnel && c.out.meanSize(family) > largestSYN
	mayBeLost := c.hasReplies(family) && c.out.packets >= c.in.packets
	mayLackReplies := c.out.packets == 0 || c.mayBeRejected(family) || mayLackTunnel || mayBeLost
	return c.in.meanSize(family) <= largestSYN && mayLackReplies
}

// hasReplies reports whether the server has sent packets that are small enough to be SYN-ACKs.
func (c counters) hasReplies(family ipvs.Family) bool {
	return c.out.packets > 0 && c.out.meanSize(family) <= largestSYN
}

// mayBeRejected reports whether the server's packets have the size of ICMP errors that quote a SYN.
func (c counters) mayBeRejected(family ipvs.Family) bool {
	quoted := c.out.meanSize(family) - errorHeaders[family]
	return quoted >= min(smallestSYN, c.in.meanSize(family)) && quoted <= largestSYN
}

// lackReplies reports whether the servers have sent too little to account for retransmissions. Without NAT, they always
// have.
func (c counters) lackReplies() bool {
	return 2*c.out.packets < c.in.packets && c.out.packets < 2*c.connections
}

// showRefusals reports whether the server has sent nothing but a reset for each SYN.
func (c counters) showRefusals(family ipvs.Family) bool {
	return c.out.meanSize(family) == refusalSize && c.out.packets <= maxRefusedSYNs*c.connections
}

// showFailures reports whether unanswered packets were rejected, or look like retransmitted SYNs. That tells a
// waiting client from a scanner or a half-open health check, which sends one SYN and at most a reset. If
// singleSYNs is set, a SYN without a reset counts too.
func (c counters) showFailures(family ipvs.Family, singleSYNs bool) bool {
	switch size := c.in.meanSize(family); {
	case c.connections == 0 || c.in.packets > maxSYNs*c.connections:
		return false
	case c.out.meanSize(family) > largestSYN:
		return true
	case size >= usualSYN && singleSYNs:
		return true
	case size >= usualSYN:
		return 2*c.in.packets >= 3*c.connections // half of them have retried
	default:
		return size >= smallestSYN && c.in.packets >= 3*c.connections
	}
}
