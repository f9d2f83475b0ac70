package doctor

import (
	"net/netip"
	"slices"

	"luavs/ipvs"
)

// This file says what traffic and probes show about a path. Rules need that to be certain of a fault, or to dismiss it.

func (p path) serverKey() serverKey {
	return serverKey{p.at, netip.AddrPortFrom(p.host(), p.target().Port())}
}

func (e *ruleContext) handshakesOn(p path) handshakes {
	_, all := e.connections.handshakesOf(p.serverKey(), netip.Prefix{})
	return all
}

// clientsWait reports whether several clients, or a named one, have been stuck in the handshake since any completed it.
func (e *ruleContext) clientsWait(p path) bool {
	h := e.handshakesOn(p)
	return h.severalStall() || slices.ContainsFunc(h.stalled, func(a attempt) bool { return slices.Contains(e.site.Clients, a.client) })
}

// servesClients reports whether the last clients have got past their SYNs. Under NAT, a refusal counts as that too.
func (e *ruleContext) servesClients(p path) bool {
	h := e.handshakesOn(p)
	return !h.lastServed.IsZero() && len(h.stalled) == 0
}

// failsClients reports whether IPVS has sent clients to a server, and nothing shows that they are still served.
func (e *ruleContext) failsClients(p path) bool {
	return e.service.Load.hasSentClients(p.server.Addr) && !e.servesClients(p)
}

// isSaidToFail reports whether the operator has named a client, and its last connection does not show the opposite.
func (e *ruleContext) isSaidToFail(client, vip netip.Addr) bool {
	return slices.Contains(e.site.Clients, client) && !e.connections.hasServed(client, vip)
}

// namedClientFails reports whether the operator has named a client that no VIP of the virtual server has just served.
func (e *ruleContext) namedClientFails() bool {
	return slices.ContainsFunc(e.site.clientsIn(e.service.Family), func(client netip.Addr) bool {
		hasServed := func(vip netip.Addr) bool { return e.connections.hasServed(client, vip) }
		return !slices.ContainsFunc(e.namedVIPs(e.service), hasServed)
	})
}

// isNeedless reports whether clients have arrived without something. That is no excuse if one is said to fail now.
func (e *ruleContext) isNeedless(n need) bool {
	return e.site.Past[n].Needless && !e.namedClientFails()
}

// clientsArrive reports whether new connections reach a virtual server. Those of programs on the director do not
// count, because IPVS takes them even if no host has the VIP.
func (f *Facts) clientsArrive(s Service) bool {
	lastVisit, isListed := f.connections.visits[s.Addr.Addr()]
	if isListed && !lastVisit.After(s.Load.arrivedAfter) {
		return false
	}
	return s.Load.Busy
}

func (e *ruleContext) entryOf(p path) ipvs.DestinationEntry {
	all := e.table[e.service.ServiceKey].Destinations
	if i := slices.IndexFunc(all, func(d ipvs.DestinationEntry) bool { return d.Addr == p.server.Addr }); i >= 0 {
		return all[i]
	}
	return ipvs.DestinationEntry{}
}

// responsesMissing reports whether clients wait for a NAT server from which nothing comes back.
func (e *ruleContext) responsesMissing(p path) bool {
	return e.clientsWait(p) && e.entryOf(p).Stats.OutPacketRate == 0 && e.inRotation(p.server)
}

// returnsHere reports whether the server is known to respond through the director.
func (e *ruleContext) returnsHere(p path) bool {
	outside := e.trialOf(p).outside
	reply := e.replies[outside]
	if reply.Answered() && reply.LastHop == outside.NextHop {
		return true
	}
	return p.server.Forward == ipvs.NAT && e.entryOf(p).Stats.OutPacketRate > 0
}

// acceptsVIPAsSource reports whether the director could forward a response from the VIP.
func (e *ruleContext) acceptsVIPAsSource(p path) bool {
	_, accepts := e.effective(p.route.link, "accept_local")
	return p.vip().Is6() || accepts != 0 || !e.holds(p.vip())
}

// surelyBypasses reports whether the director cannot be forwarding the responses of a server without NAT.
func (e *ruleContext) surelyBypasses(p path) bool {
	if !e.acceptsVIPAsSource(p) {
		return true
	}
	return e.replies[e.trialOf(p).outside].Answered() && !e.returnsHere(p)
}
