package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"luavs/cmd/luavs/doctor/firewall"
	"luavs/ipvs"
)

// Values of rp_filter.
const (
	strictFilter = 1
	looseFilter  = 2
)

func (e *ruleContext) routeToServer(d ipvs.Destination) {
	host := d.Addr.Addr()
	r := e.routeTo(host)
	if d.Forward == ipvs.Local || r.kind == "" || r.kind == local || host == e.service.Addr.Addr() {
		return
	}
	if r.link.works() && !r.gateway.IsValid() {
		return
	}
	l, onLink := e.linkTowards(host)
	switch {
	case r.link.up && !r.link.carrier:
		e.linkDown(r.link, e.inRotation(d))
	case onLink && !l.works(): // another route may stand in for it
		needsLink := r.kind != unicast || d.Forward == ipvs.Direct
		e.linkDown(l, e.inRotation(d) && needsLink)
	case r.kind != unicast:
		f := e.unroutable(host, r)
		f.Name, f.Severity = NoRouteToServer, e.problemIf(e.inRotation(d))
		f.Confidence = cmp.Or(f.Confidence, e.confidenceOfNoRoute(d))
		f.Effect = "Clients that are sent to this server cannot connect."
		e.report(f)
	case d.Forward == ipvs.Direct && r.gateway.IsValid() && r.gateway != host:
		f := Finding{
			Name: ServerNotOnLink, Severity: e.problemIf(e.inRotation(d)),
			Effect:   "Clients that are sent to this server get no response, because direct routing cannot cross a router.",
			Evidence: fmt.Sprintf("the route to %v goes through %v", host, r.gateway),
			Advice:   `Connect the director to the server's network, or set forward = "tunnel".`,
		}
		if onLink {
			f.Fix, f.Advice = []string{ip(host, "route replace", hostPrefix(host), "dev", l.name)}, ""
		}
		e.report(f)
	}
}

// confidenceOfNoRoute takes any client of the server for a failing one, because IPVS looks up the same route.
func (e *ruleContext) confidenceOfNoRoute(d ipvs.Destination) Confidence {
	if e.service.Load.hasSentClients(d.Addr) {
		return ClientsFail
	}
	return e.site.Past.confidenceOf(needOfRoute(d.Addr.Addr()))
}

// unroutable returns the evidence and the fix for an address to which no route leads.
func (e *ruleContext) unroutable(to netip.Addr, r route) Finding {
	if r.rejects() {
		f := e.rejected(to, r.kind)
		f.Confidence = Blocked
		return f
	}
	f := Finding{Evidence: fmt.Sprintf("there is no route to %v", to)}
	for _, subnet := range e.subnets {
		if subnet.Contains(to) {
			f.Fix = []string{ip(to, "route replace", subnet.Masked(), "dev", subnet.link.name)}
			return f
		}
	}
	f.Advice = "Add a route through your router: " + ip(to, "route add", to, "via", "ROUTER")
	return f
}

func (e *ruleContext) rejected(to netip.Addr, kind routeKind) Finding {
	var best tableRoute
	for _, r := range e.rejects {
		if r.kind == kind && r.to.Contains(to) && r.to.Bits() > best.to.Bits() {
			best = r
		}
	}
	if !best.to.IsValid() {
		return Finding{
			Evidence: fmt.Sprintf("a routing rule of type %s matches %v", kind, to),
			Advice:   "Find it with " + ip(to, "rule show") + ", and delete it.",
		}
	}
	f := Finding{Evidence: fmt.Sprintf("the route %s %v matches %v", kind, best.to, to)}
	deletion := ip(to, "route del", kind, best.to, "table", best.table)

	// Any other route may keep private traffic from the default route, and apply only because a narrower one is lost.
	covers := func(subnet address) bool { return subnet.Contains(to) && subnet.Bits() <= best.to.Bits() }
	if best.to.IsSingleIP() || slices.ContainsFunc(e.subnets, covers) {
		f.Fix = []string{deletion}
	} else {
		f.Advice = "If a more specific route is missing, restore it. Otherwise, if that is not a ban, delete the route: " + deletion
	}
	return f
}

func (e *ruleContext) nextHopAnswers(n neighbour, inUse, clientsFail bool) {
	owners, asked := e.owners[n]
	pinned, isPinned := e.pinned[n]
	device := e.links[n.link].name
	switch {
	case isPinned && len(owners) > 0 && !slices.Contains(owners, pinned):
		e.report(Finding{
			Name: NeighbourWrong, Severity: e.problemIf(inUse && len(owners) == 1 && !e.isRouter(owners[0])),
			Effect:   "Clients get no response, because their packets go to the wrong MAC address.",
			Evidence: fmt.Sprintf("%v has a permanent entry for %v, but answers from %v", n.addr, pinned, owners[0]),
			Fix:      []string{ip(n.addr, "neigh del", n.addr, "dev", device)},
		})
	case asked && !isPinned && len(owners) == 0:
		e.report(Finding{
			Name: NeighbourSilent, Severity: e.problemIf(inUse && e.isInstalled()), Confidence: confidenceIf(clientsFail, ClientsFail),
			Effect:   "Clients that depend on this server or router get no response.",
			Evidence: fmt.Sprintf("%v does not answer neighbour requests on %s", n.addr, device),
			Advice:   "Check that it is running, has this address, and is in the same VLAN.",
		})
	}
}

// isInstalled reports whether the servers' weights are the kernel's, and so reflect the health checks.
func (e *ruleContext) isInstalled() bool {
	_, exists := e.table[e.service.ServiceKey]
	return exists
}

// natForwarding concerns only responses: IPVS sends requests as if they were the director's own.
func (e *ruleContext) natForwarding(d ipvs.Destination) {
	r := e.routeTo(d.Addr.Addr())
	vip := e.service.Addr.Addr()
	if d.Forward == ipvs.NAT && r.kind == unicast && d.Addr.Addr() != vip && !vip.IsLoopback() && e.mayRespond() {
		e.forwardsFrom(r.link, e.inRotation(d) && e.surelyResponds())
	}
}

func (e *ruleContext) forwardsFrom(l link, certain bool) {
	setting, advice := ipv4Forward, ""
	switch {
	case e.service.Family == ipvs.INET6:
		if !e.isOff(ipv6Forward) || e.sysctls[l.ipv6("force_forwarding")] != 0 {
			return
		}
		setting = ipv6Forward
		advice = "If an interface learns its routes from router advertisements, first set its accept_ra to 2."
	case !e.isOff(l.ipv4("forwarding")):
		return
	case !e.isOff(ipv4Forward):
		setting = l.ipv4("forwarding")
	}
	f := Finding{
		Name: ForwardingOff, Severity: e.problemIf(certain),
		Effect:   "Clients on other hosts get no response, because the director does not forward the servers' responses.",
		Evidence: e.show(setting), Fix: []string{setting.set(1)}, Advice: advice,
	}
	if !e.guardsInnerNetworks(l) {
		f.Fix = nil
		f.Advice = strings.TrimSpace(advice + " Forwarding lets clients, even banned ones, reach the servers' network directly. " +
			"Once your firewall prevents that, or if you accept it, run: " + setting.set(1))
	}
	e.report(f)
}

// guardsInnerNetworks reports whether the firewall is known to drop every new connection that would be forwarded from
// the clients' link to that of the servers, or to a third one.
func (e *ruleContext) guardsInnerNetworks(servers link) bool {
	if e.inspection == nil {
		return false
	}
	front := e.likelyClientLink(e.service.ServiceKey)
	dropsAll := func(o firewall.Obstacle) bool { return o.Action == firewall.Drop && o.Reach == firewall.All }
	isGuarded := func(l link) bool {
		p := firewall.Packet{Family: e.service.Family, In: front.name, Out: l.name, State: firewall.New, Flags: firewall.SYN, AnyPort: true}
		return slices.ContainsFunc(e.firewall.Trace(p, firewall.Forward), dropsAll)
	}
	for _, l := range e.links {
		if l.up && l != front && !l.onlyHolds() && !isGuarded(l) {
			return false
		}
	}
	return isGuarded(servers)
}

// routeToClient is certain only of clients that the operator named: others may be forged or blocked on purpose.
func (e *ruleContext) routeToClient(vip, client netip.Addr) {
	r := e.routes[e.wayBack(vip, client)]
	front := e.clientLink(vip)
	named := slices.Contains(e.site.Clients, client)
	imagined := !named && client == remoteClient[e.service.Family]
	setting, filter := e.effective(front, "rp_filter")
	if vip.Is6() {
		filter = 0
	}
	responds := e.mayRespond() && slices.ContainsFunc(e.service.Servers, func(d ipvs.Destination) bool {
		return d.Forward == ipvs.NAT || e.holds(d.Addr.Addr())
	})
	needsRoute := responds || filter != 0
	switch {
	case r.kind == "" || r.kind == local:
	case r.kind != unicast && needsRoute:
		f := e.unroutable(client, r)
		f.Effect = "This client gets no response."
		if r.rejects() && f.Fix != nil {
			f.Fix, f.Advice = nil, "If that is not a ban, delete the route: "+f.Fix[0]
		}
		if imagined {
			f = Finding{
				Effect:   "Only clients in networks to which the director has a route get a response.",
				Evidence: fmt.Sprintf("there is no default route for %v", e.service.Family),
				Advice:   "If there are other clients, add one: " + ip(client, "route replace default via ROUTER"),
			}
		}
		if !responds {
			f.Evidence += ", and " + e.show(setting)
		}
		f.Name, f.Severity = NoRouteToClient, e.problemIf(named)
		e.report(f)
	case filter == strictFilter && front.index != 0 && r.link != front:
		e.report(Finding{
			Name: ReversePath, Severity: e.possibleIf(e.isSaidToFail(client, vip)), // they may arrive on the other link
			Effect:   fmt.Sprintf("Clients that are routed through %s get no response if they arrive on %s.", r.link.name, front.name),
			Evidence: e.show(setting),
			Advice:   "If they do, loosen this defence against forged addresses: " + front.ipv4("rp_filter").set(looseFilter),
		})
	case filter == strictFilter && front.index == 0:
		e.report(Gap("reverse path filtering", e.show(setting)+", and the interface on which clients arrive is unknown"))
	}
	if !responds || r.kind != unicast {
		return
	}
	if !r.link.works() {
		e.linkDown(r.link, named)
	}
	e.nextHopAnswers(r.nextHop(client), named, e.isSaidToFail(client, vip))
}

// responsesRouted concerns a route to clients that a rule selects by the VIP. A NAT response does not have that yet.
func (e *ruleContext) responsesRouted(p path) {
	if !e.mayRespond() {
		return
	}
	for _, client := range e.clientsOf(e.site, p.at) {
		fromVIP := e.routes[e.wayBack(p.vip(), client)]
		if fromVIP.kind != unicast || e.routes[p.responseTo(client)].kind != noRoute {
			continue
		}
		waits := slices.Contains(e.waiting[p.at], client) && e.clientsWait(p)
		e.report(Finding{
			Name: NoRouteToClient, Severity: e.problemIf(e.inRotation(p.server)), Confidence: confidenceIf(waits, ClientsFail),
			Effect:   "Clients get no response, because the director routes a response before it gives it the VIP as its source.",
			Evidence: fmt.Sprintf("table %d has a route to clients for packets from %v, but there is none for those from %v", fromVIP.table, p.vip(), p.host()),
			Advice: "If all the server's packets may take that route, add a rule: " +
				ip(client, "rule add from", p.host(), "table", fromVIP.table),
		})
	}
}

// ownClients concerns named clients on the director. The kernel gives their connections the VIP as the source,
// which the server takes for its own address. The director does the same with the source of an IPv4 response.
func (e *ruleContext) ownClients(p path) {
	clients := e.site.clientsIn(p.at.Family)
	own := slices.IndexFunc(clients, func(a netip.Addr) bool { return e.addresses[a].IsValid() })
	if own < 0 || p.server.Forward == ipvs.NAT || !e.holds(p.vip()) {
		return
	}
	f := Finding{
		Name: ClientOnDirector, Severity: e.possibleIf(e.inRotation(p.server)),
		Effect:   "Programs on the director get no response, because the director and the servers both have the VIP.",
		Evidence: fmt.Sprintf("%v is an address of this director, and %v is forwarded without NAT", clients[own], p.vip()),
		Advice:   "Connect from another host, or bind the program to an address of the director other than the VIP.",
	}
	accept, accepts := e.effective(p.route.link, "accept_local")
	_, filters := e.effective(p.route.link, "rp_filter")
	dropsOwnSource := accepts == 0 || filters == strictFilter
	if p.vip().Is4() && dropsOwnSource {
		f.Advice += fmt.Sprintf(" That also needs %s and %s.", accept.set(1), p.route.link.ipv4("rp_filter").set(looseFilter))
	}
	e.report(f)
}

// redirects concerns NAT on one network, where the director tells servers that the router is a shorter way.
func (e *ruleContext) redirects(p path) {
	l := p.route.link
	setting, sends := e.effective(l, "send_redirects")
	if p.server.Forward == ipvs.NAT && e.mayRespond() && p.vip().Is4() && sends != 0 && !p.route.gateway.IsValid() && e.routeTo(remoteClient[ipvs.INET]).link == l {
		e.report(Finding{
			Name: SendRedirects, Severity: Hint,
			Effect:   "Connections hang if a server obeys the director's ICMP redirects, and responds through the router.",
			Evidence: fmt.Sprintf("the servers and the default route are both on %s, and %s", l.name, e.show(setting)),
			Fix:      []string{allLinks.ipv4("send_redirects").set(0), l.ipv4("send_redirects").set(0)},
		})
	}
}
