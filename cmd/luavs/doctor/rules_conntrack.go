package doctor

import (
	"fmt"
	"net/netip"
	"slices"

	"luavs/cmd/luavs/doctor/firewall"
	"luavs/ipvs"
)

// This file has the rules about connection tracking. Without net.ipv4.vs.conntrack, it forgets each packet that IPVS
// takes, so NAT rules do not work. With it, it remembers a SYN, and takes all later packets for invalid unless it
// also sees the response.

// isTracked reports whether the connection of a request stays in connection tracking.
func (e *ruleContext) isTracked(request firewall.Packet) bool {
	return e.sysctls[vsConntrack] != 0 && !e.firewall.Untracks(request)
}

// laterPackets follows the packets of a TCP client after its SYN, which a stateful firewall may treat differently.
func (e *ruleContext) laterPackets(first firewall.Packet, hooks []firewall.Hook, paths []path) {
	mayBeTCP := first.Protocol == ipvs.TCP || first.Protocol == 0
	if !mayBeTCP || len(paths) == 0 {
		return
	}
	first.Protocol = ipvs.TCP
	affected := paths
	ack, fin := first, first
	ack.Flags, fin.Flags, fin.State = firewall.ACK, firewall.FIN, firewall.Invalid
	tracked := e.sysctls[vsConntrack] != 0
	switch {
	case tracked:
		ack.State = firewall.Invalid
		affected = slices.DeleteFunc(slices.Clone(paths), func(p path) bool { return p.server.Forward == ipvs.NAT || e.returnsHere(p) })
		if len(affected) == 0 {
			ack.State, fin.State, affected = firewall.Established, firewall.Established, paths
		}
	case e.isOff(conntrackLoose):
		ack.State = firewall.Invalid
	}
	dropped := e.dropsOnly(ack, first, hooks)
	for _, o := range dropped {
		suffers := func(p path) bool {
			switch {
			case !e.inRotation(p.server):
				return false
			case e.clientsWait(p):
				return true
			case tracked:
				return o.certain && e.surelyBypasses(p)
			}
			return o.certain
		}
		effect := "Clients hang after their first packet, because the firewall drops the later ones."
		e.reportDroppedLater(o, FirewallDrops, e.problemIf(slices.ContainsFunc(affected, suffers)), effect)
	}
	for _, o := range e.dropsOnly(fin, first, hooks) {
		if !slices.ContainsFunc(dropped, func(other obstacle) bool { return other.Chain == o.Chain }) {
			effect := "Closed connections count as active until they time out, and delay a drain, because the firewall drops the clients' FINs."
			e.reportDroppedLater(o, FirewallDropsFIN, Hint, effect)
		}
	}
}

// dropsOnly returns the rules that drop a later packet of clients whose first packet they let pass.
func (e *ruleContext) dropsOnly(later, first firewall.Packet, hooks []firewall.Hook) []obstacle {
	ofFirst := e.obstacles(first, hooks)
	return slices.DeleteFunc(e.obstacles(later, hooks), func(o obstacle) bool {
		stopsFirst := func(f obstacle) bool { return f.Rule == o.Rule && f.Reach >= o.Reach }
		return o.Action != firewall.Drop || o.Reach == firewall.Some || slices.ContainsFunc(ofFirst, stopsFirst)
	})
}

func (e *ruleContext) reportDroppedLater(o obstacle, name Name, severity Severity, effect string) {
	f := Finding{
		Name: name, Severity: severity, Effect: effect,
		Evidence: fmt.Sprintf("%s, so their state is %s, and they meet %s", e.show(vsConntrack), o.packet.State, o.Text),
		Fix:      e.exemption(o.Chain, o.packet),
	}
	if o.Chain.IsFirewalld() && e.usesNAT() && e.isOff(vsConntrack) {
		e.reportUntracked(f)
		return
	}
	if f.Fix == nil {
		f.Advice = fmt.Sprintf("Accept TCP packets for %v that are not SYNs, whatever their state.", o.packet.To)
	}
	e.report(f)
}

// exemption returns the commands that take the requests of all clients past a chain's rules about tracked connections.
func (e *ruleContext) exemption(c *firewall.Chain, request firewall.Packet) []string {
	request.From = netip.AddrPort{}
	if c.IsFirewalld() && !e.usesNAT() { // NAT through firewalld depends on tracking
		return shellLines(firewall.UntrackInFirewalld(request))
	}
	return shellLines(c.Exempt(request))
}

// sourceRules returns the SNAT rules that would apply to a forwarded request if it were tracked.
func (e *ruleContext) sourceRules(p path, request firewall.Packet) []firewall.Obstacle {
	return slices.DeleteFunc(e.firewall.Trace(p.forwarded(request), firewall.Postrouting), func(o firewall.Obstacle) bool {
		if o.Action != firewall.SNAT {
			return true
		}
		return o.Reach == firewall.Some && !o.MayTargetServers()
	})
}

// translatesSource reports whether SNAT may be meant to bring back the responses to all clients.
func (e *ruleContext) translatesSource(p path) bool {
	return slices.ContainsFunc(e.sourceRules(p, e.requests(p.at)[0]), func(o firewall.Obstacle) bool {
		return o.Reach != firewall.Some || !o.SelectsSource()
	})
}

func (e *ruleContext) sourceNAT(p path, request firewall.Packet) {
	if !e.isOff(vsConntrack) {
		return
	}
	for _, o := range e.sourceRules(p, request) {
		if e.returnsHere(p) && !o.SelectsSource() { // the server does not need it
			continue
		}
		e.reportUntracked(Finding{
			Name: SNATUntracked, Severity: e.problemIf(o.Reach == firewall.All && e.responsesMissing(p)),
			Effect:   "Clients that depend on source NAT get no response, because it does not apply to the packets of IPVS.",
			Evidence: e.show(vsConntrack) + ", which disables " + o.Text,
		})
	}
}

func (e *ruleContext) sourceNATUnderDR(p path, request firewall.Packet) {
	for _, o := range e.sourceRules(p, request) {
		if o.Reach == firewall.Some {
			continue
		}
		e.report(Finding{
			Name: SNATUnderDR, Severity: e.problemIf(o.Reach == firewall.All && e.inRotation(p.server) && !e.acceptsVIPAsSource(p)),
			Effect:   "Source NAT makes direct routing servers respond to the director, and not to their clients.",
			Evidence: e.show(vsConntrack) + ", which enables " + o.Text,
			Fix:      e.exemption(o.Chain, request),
			Advice:   "The rule must not apply to packets for the VIP.",
		})
	}
}

func (e *ruleContext) destinationNAT(at ipvs.ServiceKey) {
	isNAT := func(d ipvs.Destination) bool { return d.Forward == ipvs.NAT }
	if !e.isOff(vsConntrack) || !e.mayRespond() || !slices.ContainsFunc(e.remoteServers(e.service), isNAT) {
		return
	}
	for _, r := range e.firewall.DivertedTo(at) {
		e.reportUntracked(Finding{
			Name: DNATUntracked, Severity: e.problemIf(r.NamesNewAddress() && e.surelyResponds()),
			Effect:   "Clients that a NAT rule sends to this virtual server hang, because the responses are not translated back.",
			Evidence: e.show(vsConntrack) + ", which breaks " + r.Text,
		})
	}
}
