package doctor

import (
	"net/netip"
	"slices"

	"luavs/ipvs"
)

// enoughStalled is how many half-open connections count as evidence if they cannot be compared with counters.
const enoughStalled = 3

// A clientGroup is the clients of one server that share a return path: those in the subnet of a NAT server, or all others.
type clientGroup struct {
	site   *Site
	server *serverTraffic
	subnet netip.Prefix // zero for the others
	handshakes
	failed  []attempt // those of the stalled connections that cannot be noise
	clients census

	// isUnanswered is true if the clients fail and get no response at all. A restart of the application never does that.
	isUnanswered bool
}

// groupsIn returns those groups of the server's clients that have some of the connections of a sample.
func (s *serverTraffic) groupsIn(sample *Sample, site *Site, attempts []attempt) (groups []clientGroup) {
	var subnet netip.Prefix
	isNAT := s.destination.Forward == ipvs.NAT
	if isNAT {
		subnet = sample.subnetOf(s.server.Addr()).Masked()
	}
	inside, outside := splitHandshakes(s.withRefusals(attempts), s.serverKey, subnet)
	inside.dropBefore(s.explainedAt)
	outside.dropBefore(s.explainedAt)

	// Small packets may be the acknowledgements of a served client, unless a NAT server has sent nothing.
	mayBeServed := !isNAT || s.unanswered.out.packets > 0
	if mayBeServed && outside.lastServed.After(s.unansweredSince.Add(-counterLag)) {
		s.unanswered, s.rejects = counters{}, false
	}
	if len(outside.all) > 0 {
		groups = append(groups, clientGroup{site: site, server: s, handshakes: outside, isUnanswered: s.ignores(outside, sample)})
	}
	if len(inside.all) > 0 {
		isUnanswered := s.ignores(inside, sample) || onlyNeighboursFail(inside, outside, sample)
		groups = append(groups, clientGroup{site: site, server: s, subnet: subnet, handshakes: inside, isUnanswered: isUnanswered})
	}
	for i := range groups {
		groups[i].failed = groups[i].provenFailures(sample)
		groups[i].clients = groups[i].takeCensus(sample)
	}
	return groups
}

// withRefusals returns the connections with the refused ones as half-open. The table shows those like any other that was
// reset, so only the counters tell that their handshake is incomplete.
func (s *serverTraffic) withRefusals(attempts []attempt) (all []attempt) {
	if !s.refuses {
		return attempts
	}
	for _, a := range attempts {
		wasRefused := a.closed && a.lastPacket.After(s.acceptedAt)
		a.halfOpen = a.halfOpen || wasRefused
		all = append(all, a)
	}
	return all
}

// ignores reports whether the counters show that the server does not answer the stalled clients.
func (s *serverTraffic) ignores(h handshakes, sample *Sample) bool {
	// Under NAT, the director sees the reply to every SYN. With tracking, its firewall may pass nothing but the SYN.
	singleSYNs := s.destination.Forward == ipvs.NAT || sample.tracked
	areEnough := s.unanswered.connections >= enoughUnanswered
	responds := s.unanswered.hasReplies(s.service.Family) || s.rejects
	return !responds && s.countersConfirm(h, sample, singleSYNs && areEnough)
}

// countersConfirm reports whether all of the server's traffic is that of clients that are stuck in the handshake.
func (s *serverTraffic) countersConfirm(h handshakes, sample *Sample, singleSYNs bool) bool {
	needed := s.unanswered.connections/2 + 1
	if sample.truncated {
		needed = min(needed, enoughStalled)
	}
	return s.unanswered.showFailures(s.service.Family, singleSYNs) && uint64(len(h.stalled)) >= needed
}

// onlyNeighboursFail reports whether clients in the server's subnet keep failing without source NAT, while the
// traffic of other clients hides that in the counters.
func onlyNeighboursFail(inside, outside handshakes, sample *Sample) bool {
	return !sample.tracked && len(inside.stalled) >= enoughStalled && inside.lastServed.IsZero() && !outside.lastServed.IsZero()
}

func (g clientGroup) takeCensus(sample *Sample) census {
	clients := census{}
	note := func(a attempt, o outcome) {
		if sample.readAt.Sub(a.lastPacket) <= clientWindow {
			clients.note(a.client, lastVisit{o, a.lastPacket})
		}
	}
	for _, a := range g.all {
		if !a.halfOpen {
			note(a, outcomeConnected)
		}
	}
	for _, a := range g.all {
		if a.halfOpen {
			note(a, g.outcomeOf(a, sample))
		}
	}
	for _, a := range g.failed {
		note(a, outcomeFailed)
	}
	return clients
}

// outcomeOf returns what the table shows about an incomplete handshake.
func (g clientGroup) outcomeOf(a attempt, sample *Sample) outcome {
	s := g.server
	mayBeFiltered := s.hasManyPorts() && !sample.servedPorts[a.virtual]
	if !a.retried || mayBeFiltered || !a.lastPacket.After(s.explainedAt) {
		return outcomeStalled
	}
	return outcomeRetried
}

// provenFailures returns the connections since the last success that the counters show to have failed.
func (g clientGroup) provenFailures(sample *Sample) []attempt {
	s := g.server
	// The counters of one banned client must not vouch for the stray SYNs before it. A lasting outage outlives its counters.
	coversMost := 2*s.unanswered.connections > uint64(len(g.stalled)) || s.failures.continuesAt(sample.readAt)
	switch {
	case g.isUnanswered, s.refuses, coversMost && s.countersConfirm(g.handshakes, sample, false):
		return g.stalled
	case s.unanswered.hasReplies(s.service.Family), !s.countersConfirm(g.handshakes, sample, true):
		return nil
	}
	// Clients that are refused or give up early send one SYN, as a flood does, but a forged address has never connected.
	return slices.DeleteFunc(slices.Clone(g.stalled), func(a attempt) bool {
		servedAt := sample.servedClients[a.client]
		return servedAt.IsZero() || !a.lastPacket.After(servedAt)
	})
}
