package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"luavs/cmd/luavs/doctor/firewall"
	"luavs/ipvs"
)

// The hooks that packets pass. IPVS takes a request after the filters of the input hook, and gives a NAT response
// the VIP as its source after those of the forward hook.
var (
	beforeIPVS      = []firewall.Hook{firewall.Ingress, firewall.Prerouting, firewall.Input}
	afterIPVS       = []firewall.Hook{firewall.Output, firewall.Postrouting}
	backToIPVS      = []firewall.Hook{firewall.Ingress, firewall.Prerouting, firewall.Forward}
	onlyPostrouting = []firewall.Hook{firewall.Postrouting}
)

// requests returns the first packets of the named clients, or that of an unknown one.
func (e *ruleContext) requests(at ipvs.ServiceKey) (all []firewall.Packet) {
	vip := at.Addr.Addr()
	p := firewall.Packet{
		Family: at.Family, Protocol: at.Protocol, To: at.Addr, ToLocal: e.service.FWMark == 0 || e.holds(vip),
		State: firewall.New, Flags: firewall.SYN, AnyPort: at.Addr.Port() == 0, Diverted: len(e.firewall.DivertedTo(at)) > 0,
		FromRemote: !vip.IsLoopback(),
	}
	if vip.IsLoopback() {
		p.In = "lo"
	}
	for _, client := range e.site.clientsIn(at.Family) {
		named := p
		named.From = netip.AddrPortFrom(client, 0)
		named.FromRemote = p.FromRemote && !e.holds(client)
		if back := e.routes[e.wayBack(vip, client)].link; back == e.clientLink(vip) {
			named.In = back.name
		}
		all = append(all, named)
	}
	if all == nil {
		all = append(all, p)
	}
	return all
}

func (e *ruleContext) firewallBefore(at ipvs.ServiceKey) {
	paths := slices.DeleteFunc(e.pathsOf(e.service), func(p path) bool { return p.at != at })
	for _, request := range e.requests(at) {
		for _, o := range e.obstacles(request, beforeIPVS) {
			e.report(e.blocked(o, fmt.Sprintf("requests for %v", at.Addr), o.certain))
		}
		e.laterPackets(request, beforeIPVS, paths)
	}
}

// forwarded returns a request as it leaves IPVS through the output hook.
func (p path) forwarded(request firewall.Packet) firewall.Packet {
	out := request
	out.In, out.Out = "", p.route.link.name
	out.To, out.ToLocal = p.target(), false
	if !request.Diverted {
		out.VIP = p.vip()
	}
	if p.server.Forward != ipvs.Tunnel {
		return out
	}
	out = firewall.Packet{Family: ipvs.FamilyOf(p.host()), To: netip.AddrPortFrom(p.host(), 0), Out: out.Out}
	switch tunnel := p.server.Encapsulation; {
	case tunnel.Type == ipvs.GUE:
		out.Protocol, out.To = ipvs.UDP, netip.AddrPortFrom(p.host(), tunnel.Port)
	case tunnel.Type == ipvs.GRE:
		out.Protocol = unix.IPPROTO_GRE
	case p.vip().Is4():
		out.Protocol = unix.IPPROTO_IPIP
	default:
		out.Protocol = unix.IPPROTO_IPV6
	}
	return out
}

func (e *ruleContext) firewallAfter(p path) {
	for _, request := range e.requests(p.at) {
		out, tracked := p.forwarded(request), e.isTracked(request)
		if !tracked && p.server.Forward != ipvs.Tunnel {
			out.State = firewall.Untracked
		}
		for _, o := range e.obstacles(out, afterIPVS) {
			e.report(e.blocked(o, fmt.Sprintf("packets for the server %v", p.host()), o.certain && e.inRotation(p.server)))
		}
		switch {
		case p.server.Forward == ipvs.Direct && tracked:
			e.laterPackets(out, afterIPVS, []path{p})
			e.sourceNATUnderDR(p, request)
		case p.server.Forward == ipvs.NAT && !p.vip().IsLoopback() && e.mayRespond():
			e.sourceNAT(p, request)
			e.firewallBack(p, request)
		}
	}
}

// response returns the first response of a NAT server as it arrives.
func (p path) response(request firewall.Packet, tracked bool) firewall.Packet {
	back := firewall.Packet{
		Family: request.Family, Protocol: request.Protocol, From: p.target(), To: request.From,
		In: p.route.link.name, Out: request.In, Flags: firewall.SYNACK, AnyPort: request.AnyPort,
	}
	switch {
	case tracked:
		back.State = firewall.Established
	case request.Protocol == ipvs.TCP:
		back.State = firewall.Invalid
	case request.Protocol == ipvs.UDP:
		back.State = firewall.New
	}
	return back
}

func (e *ruleContext) firewallBack(p path, request firewall.Packet) {
	tracked := e.isTracked(request)
	response := p.response(request, tracked)
	e.responsePasses(p, response, backToIPVS)
	response.From = p.at.Addr
	if !tracked {
		response.State = firewall.Untracked
	}
	e.responsePasses(p, response, onlyPostrouting)
}

// responsePasses prints a fix only if it lets nobody open a connection, and does not undo the ban of a client.
func (e *ruleContext) responsePasses(p path, response firewall.Packet, hooks []firewall.Hook) {
	tracked, ofAnyClient := response, response
	tracked.State, ofAnyClient.To = firewall.Established, netip.AddrPort{}
	for _, o := range e.obstacles(response, hooks) {
		isProvenByRules := o.certain && e.surelyResponds()
		isProvenByTraffic := o.Reach == firewall.All && e.clientsWait(p)
		certain := isProvenByRules || isProvenByTraffic
		f := e.blocked(o, fmt.Sprintf("responses from %v", response.From), certain && e.inRotation(p.server))
		switch {
		case f.Name != FirewallDrops:
		case e.isOff(vsConntrack) && e.reachIn(o.Chain, tracked, hooks) <= firewall.Some:
			e.reportUntracked(f)
			continue
		case response.Protocol == ipvs.TCP && e.reachIn(o.Chain, ofAnyClient, hooks) == firewall.All && !o.Chain.IsFirewalld():
			f.Fix, f.Advice = shellLines(o.Chain.Exempt(ofAnyClient)), ""
		}
		e.report(f)
	}
}

// An obstacle is a rule that stops a packet if clients use the most likely interface.
type obstacle struct {
	firewall.Obstacle
	packet  firewall.Packet
	certain bool // it stops all such packets, on any interface
}

func (e *ruleContext) obstacles(p firewall.Packet, hooks []firewall.Hook) (all []obstacle) {
	anywhere := e.firewall.Trace(p, hooks...)
	if len(anywhere) == 0 {
		return nil
	}
	likely, front := p, e.likelyClientLink(e.service.ServiceKey).name
	likely.In, likely.Out = cmp.Or(p.In, front), cmp.Or(p.Out, front)
	for _, o := range e.firewall.Trace(likely, hooks...) {
		if o.Action != firewall.SNAT {
			all = append(all, obstacle{o, p, o.Reach == firewall.All && slices.Contains(anywhere, o)})
		}
	}
	return all
}

// reachIn returns which packets like p a chain stops; zero if it stops none.
func (e *ruleContext) reachIn(c *firewall.Chain, p firewall.Packet, hooks []firewall.Hook) firewall.Reach {
	for _, o := range e.obstacles(p, hooks) {
		if o.Chain == c {
			return o.Reach
		}
	}
	return 0
}

// blocked returns the finding about an obstacle. The command that removes it is only advice, because it admits
// packets that the operator may have excluded.
func (e *ruleContext) blocked(o obstacle, what string, certain bool) Finding {
	hasLetSomePass := o.Reach == firewall.Rest && e.hasServed()
	if o.Reach == firewall.Some || hasLetSomePass {
		return Gap("a firewall rule that depends on the client (try --client), or on an unsupported match", o.Text)
	}
	f := Finding{
		Name: FirewallDrops, Severity: e.problemIf(certain), Evidence: o.Text,
		Effect: "Clients cannot connect, because the firewall drops " + what + ".",
		Advice: adviceToAdmit(o.Chain, o.packet),
	}
	switch {
	case o.Action == firewall.DNAT: // the new destination may serve them
		f.Name, f.Severity = FirewallDNAT, e.possibleIf(certain)
		f.Effect = "The firewall changes the destination of " + what + "."
	case o.Reach == firewall.Rest:
		f.Effect = "The firewall drops " + what + " unless an earlier rule exempts them, and no client has been served yet."
		f.Advice = "Pass --client ADDR to see whether a client is exempt."
	}
	return f
}

// adviceToAdmit says how to let packets like p pass a chain.
func adviceToAdmit(c *firewall.Chain, p firewall.Packet) string {
	advice := "If that is not intended, change your firewall's configuration."
	if words := c.Admit(p); words != nil {
		advice += " This command lets them pass: " + shellLine(words)
	}
	return advice
}

// hasServed reports whether the kernel has counted a packet that the firewall let through to a client or, where the
// director sees no responses, from one.
func (e *ruleContext) hasServed() bool {
	stats := e.table[e.service.ServiceKey].Stats
	if stats.OutPackets > 0 {
		return true
	}
	return stats.Connections > 0 && !(e.usesNAT() && e.surelyResponds())
}
