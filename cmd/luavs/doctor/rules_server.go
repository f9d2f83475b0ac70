package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"

	"luavs/ipvs"
)

func (e *ruleContext) serverResponds(p path) {
	adjacent := !p.route.gateway.IsValid()
	isOutOfReach := p.server.Forward == ipvs.Direct && !adjacent
	if e.replies == nil || isOutOfReach { // both are reported elsewhere
		return
	}
	t := e.trialOf(p)
	near, sentNear := e.replies[t.forwarded]
	far, sentFar := e.replies[t.outside]
	reply := cmp.Or(near, far)
	isRefusedWithoutNAT := reply.Refused && p.server.Forward != ipvs.NAT
	mayBeFiltered := !reply.Answered() || isRefusedWithoutNAT
	switch {
	case !sentNear && !sentFar:
		e.report(Gap("the setup of some servers", "probes need a TCP port, an Ethernet next hop that answers, and a source address other than the VIP"))
	case mayBeFiltered && e.servesClients(p): // its firewall admits only them
	case reply.Refused && !far.Accepted:
		f := serverRefuses(p.host(), p.target())
		f.Severity = e.problemIf(e.inRotation(p.server) && e.isInstalled())
		e.report(f)
	case reply.Answered():
		e.returnPath(p, t)
	case !e.replies[t.control].Answered():
		e.report(Finding{
			Name: ServerSilent, Severity: e.possibleIf(e.inRotation(p.server) && e.isInstalled()),
			Effect:   "Clients that are sent to this server get no response, unless its firewall merely blocks the director.",
			Evidence: fmt.Sprintf("%v does not answer probes, which go to %v on %s", t.control.To, p.nextHop().addr, p.route.link.name),
			Advice:   "Check that this is the right route, that the server is running, and the firewalls on the way.",
		})
	case p.server.Forward != ipvs.NAT && e.isServingBackup():
		e.report(Gap("the setup of some servers", "the master may balance a probe back to this backup; run luavs doctor on the master"))
	default:
		e.serverIgnoresVIP(p)
	}
}

// loneClient says why a fault is only a hint while the operator's own test fails.
func (e *ruleContext) loneClient(p path) {
	stalled := e.handshakesOn(p).stalled
	if len(stalled) > 0 && !e.clientsWait(p) && e.inRotation(p.server) {
		e.report(Gap("whether clients fail, since only one has tried and it may be banned",
			fmt.Sprintf("%v gets no response from %v; if it should be served, pass --client %[1]v", stalled[0].client, p.host())))
	}
}

// namedClients applies the rules about traffic to each client that is said to fail. The daemon needs several clients.
// Half-open connections prove nothing if the server has just served that client, because a port scan leaves them too.
func (e *ruleContext) namedClients(p path) {
	if !e.inRotation(p.server) || !e.getsClients() {
		return
	}
	isNAT := p.server.Forward == ipvs.NAT
	subnet := e.connections.subnetOf(p.host()).Masked()
	for _, client := range e.site.clientsIn(p.at.Family) {
		own, _ := e.connections.handshakesOf(p.serverKey(), hostPrefix(client))
		switch {
		case len(own.stalled) == 0:
		case !isNAT && e.clientsWait(p) && own.lastServed.IsZero():
			e.report(handshakesIncomplete(p.server, p.at.Addr, &e.connections))
		case isNAT && subnet.Contains(client) && !e.translatesSource(p):
			e.report(clientInServerSubnet(e.site.sourceNAT(p.vip(), subnet)))
		case e.responsesMissing(p) && own.lastServed.IsZero():
			e.noResponses(p)
		default:
			e.report(Gap("the path of responses to a client", fmt.Sprintf("%v reaches %v, but does not complete the handshake", client, p.host())))
		}
	}
}

// noResponses does not advise source NAT to a director that has it.
func (e *ruleContext) noResponses(p path) {
	f := natReturnPath(p.host(), e.site.sourceNAT(p.vip(), netip.Prefix{}))
	if e.hasFullNAT(p) {
		f.Advice = "The director has a rule for source NAT. " + checkTranslatedAddress
	}
	e.report(f)
}

// serverIgnoresVIP is certain only if clients wait, since a firewall may admit them and not the director.
func (e *ruleContext) serverIgnoresVIP(p path) {
	f := Finding{
		Name: ServerIgnoresVIP, Severity: e.problemIf(e.inRotation(p.server)), Confidence: confidenceIf(e.clientsWait(p), ClientsFail),
		Effect:   "Clients that are sent to this server get no response, unless its firewall merely blocks the director.",
		Evidence: fmt.Sprintf("%v answers at its own address, but not when packets for %v are forwarded to it", p.host(), p.target()),
		FixOn:    p.host().String(), Fix: p.vipCommands(),
		Advice: "If that is already in place, check the server's firewall.",
	}
	if e.mayLoop() {
		f.Effect += " If it is also a director, the likely cause is that it forwards them back (" + string(DirectorsLoop) + ")."
		f.Advice = "Skip this for a director. " + f.Advice
	}
	e.report(f)
}

func (e *ruleContext) returnPath(p path, t trial) {
	reply, sent := e.replies[t.outside]
	isNAT := p.server.Forward == ipvs.NAT
	switch {
	case isNAT && e.hasReturnPath(p):
	case isNAT && !e.holds(p.vip()) && e.service.FWMark == 0: // the master is the gateway
	case !sent || p.route.gateway.IsValid():
		e.report(Gap("the route from some servers to clients", "probes can follow it only from an adjacent server to an address of the director in another network"))
	case isNAT:
		e.serverGateway(p, t.outside.From)
	case e.returnsHere(p):
		e.forwardsFrom(p.route.link, false)
		e.acceptsOwnSource(p)
	case !reply.Answered() && !e.servesClients(p):
		e.report(Gap("the route from a server to clients", fmt.Sprintf("the reply of %v to %v did not arrive; check its default route", p.host(), t.outside.From)))
	}
}

// hasReturnPath reports whether the responses of a server behind NAT are known to reach the director.
func (e *ruleContext) hasReturnPath(p path) bool {
	return e.translatesSource(p) || e.returnsHere(p) || e.servesClients(p)
}

// serverGateway has a fix only if clients suffer. Otherwise the server may have routes to just its clients.
func (e *ruleContext) serverGateway(p path, probed netip.Addr) {
	p.route = e.gatewayRoute(e.site, p.host())
	clientsFail := e.responsesMissing(p)
	f := Finding{
		Name: ServerGateway, Severity: e.problemIf(e.inRotation(p.server)), Confidence: confidenceIf(clientsFail, ClientsFail),
		Effect:   "Clients get no response from this server, unless it has a route to them through the director.",
		Evidence: fmt.Sprintf("%v does not use this director as its gateway to %v", p.host(), probed),
		Advice:   floatingGateway,
	}
	if commands := p.gatewayCommands(e.site); f.IsProblem() && clientsFail {
		f.FixOn, f.Fix = p.host().String(), commands
	} else {
		f.Advice += " If the server has no such route, run there: " + strings.Join(commands, "; ")
	}
	e.report(f)
}

func (e *ruleContext) acceptsOwnSource(p path) {
	l := p.route.link
	accept, accepts := e.effective(l, "accept_local")
	filter, filters := e.effective(l, "rp_filter")
	dropsOwnSource := accepts == 0 || filters == strictFilter
	if p.vip().Is4() && e.holds(p.vip()) && dropsOwnSource {
		e.report(Finding{
			Name: AcceptLocal, Severity: e.possibleIf(e.inRotation(p.server)),
			Effect:   "Responses that pass through the director are dropped, because their source is its own VIP.",
			Evidence: fmt.Sprintf("the director is a gateway of servers on %s, %s, and %s", l.name, e.show(accept), e.show(filter)),
			Fix:      []string{l.ipv4("accept_local").set(1), l.ipv4("rp_filter").set(looseFilter)},
		})
	}
}

// Header sizes.
const (
	ipv4Header   = 20
	ipv6Header   = 40
	tcpHeader    = 20
	udpHeader    = 8
	tunnelHeader = 4 // of GRE and GUE, and of each of their options
	ethernetMTU  = 1500
)

func ipHeader(a netip.Addr) int {
	if a.Is4() {
		return ipv4Header
	}
	return ipv6Header
}

// mtu returns the size of the largest client packet that reaches the server.
func (p path) mtu() int {
	size := cmp.Or(p.route.mtu, ethernetMTU)
	if p.server.Forward != ipvs.Tunnel {
		return size
	}
	size -= ipHeader(p.host())
	switch tunnel := p.server.Encapsulation; {
	case tunnel.Type == ipvs.GRE && tunnel.Flags&ipvs.TunnelChecksum != 0:
		size -= 2 * tunnelHeader
	case tunnel.Type == ipvs.GRE:
		size -= tunnelHeader
	case tunnel.Type == ipvs.GUE && tunnel.Flags&^ipvs.TunnelChecksum != 0:
		size -= udpHeader + 3*tunnelHeader
	case tunnel.Type == ipvs.GUE:
		size -= udpHeader + tunnelHeader
	}
	return size
}

func (p path) mss() int { return p.mtu() - ipHeader(p.vip()) - tcpHeader }

func (e *ruleContext) packetSize(p path) {
	largest := min(cmp.Or(e.clientLink(p.vip()).mtu, ethernetMTU), ethernetMTU)
	t := e.trialOf(p)
	near, probed := e.replies[t.forwarded]
	far := e.replies[t.outside]
	offered := cmp.Or(far.MSS, near.MSS)
	mayClamp := probed && !near.Accepted && !far.Accepted // its MSS is unknown
	offerFits := offered != 0 && offered <= p.mss()
	if p.mtu() >= largest || mayClamp || offerFits {
		return
	}
	f := Finding{
		Name: PathMTU, Severity: Hint,
		Effect:   "Large requests hang for clients that do not receive the director's ICMP messages.",
		Evidence: fmt.Sprintf("clients may send %d bytes, but only %d fit on the way to %v", largest, p.mtu(), p.host()),
		Advice:   "Raise the MTU between the director and the server.",
	}
	if p.at.Protocol == ipvs.TCP {
		f.FixOn, f.Fix = p.host().String(), []string{p.clampMSS()}
		f.Advice = fmt.Sprintf("This is not needed if the server's route to clients has advmss %d.", p.mss())
	}
	e.report(f)
}
