package diagnosis

import (
	"fmt"
	"net/netip"
	"time"

	"luavs/ipvs"
)

// The names of findings from traffic.
const (
	NATReturnPath        Name = "nat-return-path"
	ClientInServerSubnet Name = "client-in-server-subnet"
	HandshakesIncomplete Name = "handshakes-incomplete"
)

// enoughStalled is how many half-open connections count as evidence if they cannot be compared with counters.
const enoughStalled = 3

func (s *serverTraffic) judge(sample *Sample) {
	isNAT := s.destination.Forward == ipvs.NAT
	var subnet netip.Prefix
	if isNAT {
		subnet = sample.subnetOf(s.server.Addr())
	}
	inside, outside := sample.handshakesOf(s.serverKey, subnet)
	inside.dropBefore(s.explainedAt)
	outside.dropBefore(s.explainedAt)
	s.clearIfServed(inside, outside)

	// Without NAT the director sees no replies, so the packets that were counted may be acknowledgements.
	if !isNAT && outside.lastServed.After(s.unansweredSince.Add(-counterLag)) {
		s.unanswered = counters{}
	}
	switch {
	case s.isConfirmedBy(inside, sample), s.onlyNeighboursFail(inside, outside, sample):
		s.raise(clientInServerSubnet(subnet.Masked()), inside)
	case !s.isConfirmedBy(outside, sample):
	case isNAT:
		s.raise(natReturnPath(s.server.Addr()), outside)
	default:
		s.raise(handshakesIncomplete(s.destination, outside.latest().virtual, sample.tracked), outside)
	}
}

// clearIfServed ends the fault once one of the affected clients has connected.
func (s *serverTraffic) clearIfServed(inside, outside handshakes) {
	if s.fault == nil {
		return
	}
	affected := outside
	if s.fault.Finding.Name == ClientInServerSubnet {
		affected = inside
	}
	if len(affected.stalled) == 0 && affected.lastServed.After(s.fault.At.Add(-time.Second)) {
		s.fault = nil
	}
}

// isConfirmedBy reports whether the unanswered traffic is that of clients that are stuck in the handshake.
func (s *serverTraffic) isConfirmedBy(h handshakes, sample *Sample) bool {
	needed := s.unanswered.connections/2 + 1
	if sample.truncated {
		needed = min(needed, enoughStalled)
	}
	// Under NAT, the director sees the reply to every SYN. With tracking, its firewall may pass nothing but the SYN.
	singleSYNs := s.destination.Forward == ipvs.NAT || sample.tracked
	return s.unanswered.showFailures(s.service.Family, singleSYNs) && h.severalStall() && uint64(len(h.stalled)) >= needed
}

// onlyNeighboursFail reports whether clients in the server's subnet keep failing without source NAT, while the
// traffic of other clients hides that in the counters.
func (s *serverTraffic) onlyNeighboursFail(inside, outside handshakes, sample *Sample) bool {
	return !sample.tracked && len(inside.stalled) >= enoughStalled && inside.severalStall() &&
		inside.lastServed.IsZero() && !outside.lastServed.IsZero()
}

func (s *serverTraffic) raise(f Finding, h handshakes) {
	s.fault = &Fault{Service: s.service.String(), Server: s.server, Finding: f, At: h.latest().lastPacket}
}

// Traffic shows that clients fail, but not why. So its findings have no fix that could do harm if the guess is wrong.

func natReturnPath(server netip.Addr) Finding {
	return Finding{
		Name: NATReturnPath, Severity: Problem,
		Effect:   "Clients get no response, because the responses of a NAT server do not pass through the director.",
		Evidence: fmt.Sprintf("clients send SYNs to %v, and no packet comes back", server),
		Advice: "Run luavs doctor, which examines the server's gateway and the director's firewall. " +
			"If it finds no cause, check the server's firewall and its route to the clients.",
	}
}

func clientInServerSubnet(subnet netip.Prefix) Finding {
	iptables := iptablesFor[ipvs.FamilyOf(subnet.Addr())]
	return Finding{
		Name: ClientInServerSubnet, Severity: Problem,
		Effect:   "Clients in the subnet of the NAT servers cannot connect, because the servers reply to them directly.",
		Evidence: fmt.Sprintf("connections from %v do not complete the handshake", subnet),
		Advice: "If the servers may take these clients for the director, add source NAT, and then run luavs doctor again: " +
			fmt.Sprintf("%s -t nat -A POSTROUTING -s %v -d %[2]v -m ipvs --vmethod MASQ -j MASQUERADE", iptables, subnet),
	}
}

func handshakesIncomplete(d ipvs.Destination, vip netip.AddrPort, tracked bool) Finding {
	p := path{at: ipvs.ServiceKey{Addr: vip}, server: d}
	f := Finding{
		Name: HandshakesIncomplete, Severity: Problem,
		Effect:   "Clients cannot connect, because a server does not accept packets for the VIP or packets are lost.",
		Evidence: fmt.Sprintf("clients of %v are sent to %v, and no handshake completes", p.vip(), p.host()),
		FixOn:    p.host().String(), Fix: p.vipCommands(),
		Advice: "If the server is already set up like this, check its firewall and its route to the clients.",
	}
	if tracked {
		f.FixOn, f.Fix = "", nil
		f.Advice = fmt.Sprintf("Run luavs doctor. Since %v is set, the cause may be a firewall that drops invalid packets.", vsConntrack)
	}
	return f
}
