package doctor

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

// The clients of a server are evaluated in groups that share a return path. A group whose clients keep failing raises a
// fault of its server, and clients that connect again clear it.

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

// The names of findings from traffic.
const (
	NATReturnPath        Name = "nat-return-path"
	ClientInServerSubnet Name = "client-in-server-subnet"
	HandshakesIncomplete Name = "handshakes-incomplete"
)

// patience is how long clients must keep failing, unless they get no response at all. It lets an application restart,
// and lets health checks name the cause first.
const patience = 10 * time.Second

// A streak is a period in which samples have kept showing failures.
type streak struct{ first, last time.Time }

// extend adds a failure. The zero time changes nothing.
func (s *streak) extend(failedAt time.Time) {
	if !s.continuesAt(failedAt) {
		s.first = failedAt
	}
	s.last = schedule.Latest(s.last, failedAt)
}

func (s *streak) continuesAt(now time.Time) bool { return now.Sub(s.last) <= suspicionLifetime }

func (s *streak) hasLasted() bool { return s.last.Sub(s.first) >= patience }

// judge raises, renews and clears the fault of the group's server.
func (g clientGroup) judge(service serviceCensus, sample *Sample) {
	s := g.server
	failedAt := g.clients.lastFailure(outcomeFailed)
	if service.mostWait {
		failedAt = g.clients.lastFailure(outcomeRetried)
	}
	s.failures.extend(failedAt)

	areEnough := service.failedAttempts >= enoughUnanswered || service.crowdWaits
	isPersistent := areEnough && s.failures.hasLasted()
	isDue := g.isUnanswered || s.fault != nil || isPersistent
	if isDue && g.hasOutage(service) {
		s.fault = &Fault{
			Service: s.service.String(), Server: s.server,
			Finding: g.explanation(sample), Clients: g.clients.figure(), At: failedAt,
		}
	}
	if s.fault != nil {
		s.faultyAt = sample.readAt
	}
	g.followRecovery(service, sample.readAt)
}

// followRecovery clears the fault once clients connect again. An outage of all servers ends for all together, since wlc
// avoids those with half-open connections for a minute, and the open alert would hide the next outage.
func (g clientGroup) followRecovery(service serviceCensus, now time.Time) {
	s := g.server
	switch {
	case g.subnet.IsValid(): // Neighbours have a return path of their own.
	case service.hasOutage && !service.anyWorks:
		s.failedWithAll = true
		return
	case s.failedWithAll && service.showsRecovery(s.failures.last):
		s.fault, s.failedWithAll = nil, false
		s.forgetFailures(now)
	}
	if s.fault != nil && g.isAffectedBy(s.fault) && g.hasRecovered(s.fault.At) {
		s.fault, s.failures = nil, streak{}
	}
}

// hasRecovered accepts a single client only if most connect, because it may be a monitor.
func (g clientGroup) hasRecovered(failedAt time.Time) bool {
	lastHasConnected := len(g.stalled) == 0 && g.lastServed.After(failedAt.Add(-time.Second))
	mostConnect := lastHasConnected && !g.clients.mostly(outcomeStalled)
	return g.clients.showsRecovery(failedAt) || mostConnect
}

// hasOutage reports whether the group has a part in an outage of its virtual server, or has one of its own.
func (g clientGroup) hasOutage(service serviceCensus) bool {
	switch {
	case service.crowdWaits && g.clients.mostly(outcomeRetried):
		return true
	case g.subnet.IsValid() && g.clients.mostFail():
		return true // Other clients prove nothing about the return path of neighbours.
	case service.servesAmidNoise && g.clients.connected() > 0:
		return false // The counters cannot tell one banned client amid stray SYNs from several failing ones.
	case service.hasOutage && g.clients.mostly(outcomeFailed), service.manyFail && g.clients.atLeast(outcomeFailed) >= severalClients:
		return true
	}
	// Banned clients fail wherever they are sent.
	failOnlyHere := 0
	for client, v := range g.clients {
		isSpecific := service.failedServers[client] == 1 || service.census[client].outcome == outcomeConnected
		if v.outcome == outcomeFailed && isSpecific {
			failOnlyHere++
		}
	}
	if g.clients.connected() == 0 {
		return failOnlyHere >= severalClients
	}
	return failOnlyHere >= clientsOfOneServer && service.lastServed.After(g.lastServed)
}

// isInDoubt reports whether the clients seem to fail, although no fault explains that. An open warning needs
// fewer of them than a new one, so that it does not flap.
func (g clientGroup) isInDoubt(service serviceCensus, hasWarning bool) bool {
	s := g.server
	mayBeRestarting := len(g.failed) > 0 && !s.failures.hasLasted()
	if mayBeRestarting || !g.clients.mostly(outcomeRetried) {
		return false
	}
	keepFailing := s.failures.hasLasted() && s.failures.continuesAt(s.countedAt) && service.stalledAttempts >= enoughStalled
	manyStillRetry := hasWarning && service.atLeast(outcomeRetried) >= manyClients
	isLasting := keepFailing || manyStillRetry
	mostKeepFailing := isLasting && service.mostly(outcomeRetried)
	return mostKeepFailing || service.crowdRetries() || g.clients.crowdRetries()
}

func (g clientGroup) isAffectedBy(f *Fault) bool {
	switch f.Finding.Name {
	case ServerRefuses:
		return true
	case ClientInServerSubnet:
		return g.subnet.IsValid()
	}
	return !g.subnet.IsValid()
}

// explanation returns the likely reason why the group's clients fail.
func (g clientGroup) explanation(sample *Sample) Finding {
	s := g.server
	// Replies to neighbours pass the director only with source NAT, which needs tracking.
	seesReplies := !g.subnet.IsValid() || sample.tracked
	virtual := g.latestHalfOpen().virtual
	cure := g.site.sourceNAT(virtual.Addr(), g.subnet)
	cure.mayExist = sample.tracked
	switch {
	case s.refuses, s.rejects && seesReplies:
		return serverRefuses(s.server.Addr(), s.server)
	case g.subnet.IsValid():
		return clientInServerSubnet(cure)
	case s.destination.Forward != ipvs.NAT:
		return handshakesIncomplete(s.destination, virtual, sample)
	case g.isUnanswered, s.latest.lackReplies():
		return natReturnPath(s.server.Addr(), cure)
	}
	return natResponsesLost(s.server.Addr())
}

// warning has another name than the finding, so that an outage which becomes certain opens an alert of its own.
func (g clientGroup) warning(clients status.Clients, sample *Sample) problem.Problem {
	s := g.server
	evidence := fmt.Sprintf("%s: %v; the cause may be %s, and %v is affected",
		s.name, clients, g.explanation(sample).Name, g.latestHalfOpen().client)
	p := problem.New(problem.OutageUnconfirmed, evidence).About(s.service.String())
	p.Services = []string{s.name}
	return p
}

// Traffic shows that clients fail, but not why. So its findings have no fix that could do harm if the guess is wrong.

func natReturnPath(server netip.Addr, cure sourceNAT) Finding {
	return Finding{
		Name: NATReturnPath, Severity: Problem,
		Effect:   "Clients get no response, because the responses of a NAT server do not pass through the director.",
		Evidence: fmt.Sprintf("clients send SYNs to %v, and no packet comes back", server),
		Advice: "Unless luavs doctor names another cause, check the server's firewall, and that its route to the clients " +
			"leads through the director. A server that keeps its own router needs source NAT. " + cure.advice(),
	}
}

func natResponsesLost(server netip.Addr) Finding {
	return Finding{
		Name: NATReturnPath, Severity: Problem,
		Effect:   "Clients cannot connect, because the responses of a NAT server do not reach them.",
		Evidence: fmt.Sprintf("%v responds, but handshakes do not complete", server),
		Advice:   "Unless luavs doctor names another cause, check the director's gateway and the routers behind it.",
	}
}

func serverRefuses(server netip.Addr, target netip.AddrPort) Finding {
	return Finding{
		Name: ServerRefuses, Severity: Problem,
		Effect:   "Clients that are sent to this server are refused.",
		Evidence: fmt.Sprintf("%v refuses connections to %v", server, target),
		Advice:   "Start the application, and make it listen on that address or on all addresses. If it does, check the server's firewall.",
	}
}

func clientInServerSubnet(cure sourceNAT) Finding {
	return Finding{
		Name: ClientInServerSubnet, Severity: Problem,
		Effect:   "Clients in the subnet of the NAT servers cannot connect, because the servers reply to them directly.",
		Evidence: fmt.Sprintf("connections from %v do not complete the handshake", cure.clients),
		Advice:   "These clients need source NAT. " + cure.advice(),
	}
}

func handshakesIncomplete(d ipvs.Destination, vip netip.AddrPort, sample *Sample) Finding {
	p := path{at: ipvs.ServiceKey{Addr: vip}, server: d}
	f := Finding{
		Name: HandshakesIncomplete, Severity: Problem,
		Effect:   "Clients cannot connect, because a server does not accept packets for the VIP or packets are lost.",
		Evidence: fmt.Sprintf("clients of %v are sent to %v, and their handshakes do not complete", p.vip(), p.host()),
		FixOn:    p.host().String(), Fix: p.vipCommands(),
		Advice: "If the server is already set up like this, check its application, its firewall and its route to the clients.",
	}
	switch {
	case sample.isOwn(p.host()): // The setup of a real server may stop the director from answering for its VIPs.
		f.FixOn, f.Fix = "", nil
		f.Advice = "The server is this director. Check that its application listens on the VIP, and run luavs doctor."
	case sample.tracked:
		f.FixOn, f.Fix = "", nil
		f.Advice = fmt.Sprintf("Run luavs doctor. Since %v is set, the cause may be a firewall that drops invalid packets.", vsConntrack)
	}
	return f
}
