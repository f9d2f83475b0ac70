package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"luavs/cmd/luavs/doctor/packet"
	"luavs/ipvs"
)

func (e *ruleContext) vipAssigned(vip netip.Addr) {
	a, assigned := e.addresses[vip]
	switch {
	case vip.IsUnspecified():
		e.report(e.unclaimed(Finding{
			Name:     VIPMissing,
			Effect:   "Clients do not reach the virtual server, because IPVS takes only packets for exactly its VIP.",
			Evidence: fmt.Sprintf("%v is not a wildcard in IPVS", vip),
			Advice:   "Declare the address that clients connect to, or use a firewall mark.",
		}))
	case !assigned:
		e.vipAbsent(vip)
	case a.dadFailed:
		e.report(Finding{
			Name: VIPTentative, Severity: Problem,
			Effect:   "Clients cannot connect, because the kernel has disabled the VIP.",
			Evidence: fmt.Sprintf("duplicate address detection failed for %v on %s", vip, a.link.name),
			Fix:      []string{ip(vip, "addr del", a.Prefix, "dev", a.link.name), addAddress(a.Prefix, a.link.name)},
			Advice:   "First remove the address from the other host, or move it to lo on a real server.",
		})
	default: // an address may be parked on a link that is down, so only the link to its subnet is certain
		l, onLink := e.linkTowards(vip)
		if !onLink {
			l = a.link
		}
		needsLink := !l.onlyHolds() || vip.Is6()
		if needsLink && !l.works() {
			e.linkDown(l, onLink)
		}
	}
}

// loopbackVIP follows crosses_local_route_boundary in net/netfilter/ipvs/ip_vs_xmit.c.
func (e *ruleContext) loopbackVIP(p path) {
	if !p.vip().IsLoopback() {
		return
	}
	e.report(Finding{
		Name: ServerAddress, Severity: e.problemIf(e.inRotation(p.server)),
		Effect:   "Clients that are sent to a server on another machine get no response.",
		Evidence: fmt.Sprintf("IPVS does not forward from the loopback address %v to other machines", p.vip()),
		Advice:   "Use another address of the director as the VIP, or run the daemon with --dataplane proxy.",
	})
}

func (e *ruleContext) linkDown(l link, certain bool) {
	f := Finding{
		Name: InterfaceDown, Severity: e.problemIf(certain),
		Effect:   "Clients get no response, because an interface on their path does not work.",
		Evidence: l.name + " is down",
		Fix:      []string{command("ip link set dev", l.name, "up")},
		Advice:   "Then restore the routes and IPv6 addresses that the kernel removed from it.",
	}
	if l.up {
		f.Evidence, f.Fix, f.Advice = l.name+" has no carrier", nil, "Check its cable, switch port or peer."
	}
	e.report(f)
}

// vipAbsent is certain only if no host answers for a VIP that has worked, since a backup rightly lacks it. Either
// of the two alone is a suspicion.
func (e *ruleContext) vipAbsent(vip netip.Addr) {
	if e.delivers(e.service, vip) || e.routeTo(vip).kind == "" {
		return
	}
	l := e.clientLink(vip)
	owners, orphaned := e.ownersOfVIP(vip)
	if len(owners) > 0 {
		e.report(Gap("the director that has the VIP", fmt.Sprintf("%v answers for %v; run luavs doctor there", owners[0], vip)))
		return
	}
	_, floating := e.site.Floating[vip]
	if !floating && e.isReachedWithout(vip) {
		e.report(Gap("what delivers the VIP to this director", fmt.Sprintf("%v is not a local address, but clients have reached it all the same", vip)))
		return
	}
	if vip.Is6() {
		e.ipv6Enabled(l)
	}
	f := Finding{
		Name: VIPMissing, Severity: possible,
		Effect:   "Clients do not reach this director, because it does not have the VIP.",
		Evidence: fmt.Sprintf("%v is not a local address", vip),
		Fix:      []string{addAddress(hostPrefix(vip), cmp.Or(l.name, "lo"))},
		Advice:   "Do not add it if keepalived or another program moves it between directors.",
	}
	if e.site.omitsFromVRRP(vip) {
		f.Fix, f.Advice = nil, adviceToElect(vip)
	}
	if orphaned {
		f.Evidence += ", and no host answers for it on " + l.name
	}
	hasWorked := e.site.Past.confidenceOf(needOfVIP(vip)) == Lost
	hasSearched := !slices.ContainsFunc(e.searchFor(e.site, e.service, vip), e.isPending)
	isVacant := e.inspection != nil && e.site.Vacant[vip]
	switch {
	case floating && !orphaned && !isVacant:
		return
	case floating:
		f.Fix, f.Advice = nil, "LuaVS manages this address. Run luavs status to see why no director is master."
		if isVacant {
			f = e.unclaimed(f)
		}
	case orphaned && hasWorked:
		f.Severity, f.Confidence = Problem, Lost
	case orphaned && !e.mayDeliver(vip):
		f = e.unclaimed(f)
	case hasWorked && hasSearched:
		f.Suspected, f.Confidence = true, Lost
		f.Evidence = fmt.Sprintf("%v has worked before, but is not a local address now, and LuaVS finds no other host that has it", vip)
		f.Fix, f.Advice = nil, "Restore the address and its routes, unless another program has moved it to another director."
	}
	e.report(f)
}

// proxiedVIPAssigned is all that is examined under the proxy, which listens on an address even if no director has it.
func (e *ruleContext) proxiedVIPAssigned(vip netip.Addr) {
	isPresent := vip.IsUnspecified() || vip.IsLoopback() || e.holds(vip)
	if isPresent || !e.site.omitsFromVRRP(vip) {
		return
	}
	e.report(Finding{
		Name: VIPMissing, Severity: Hint,
		Effect:   "Clients do not reach this director, because it does not have the VIP.",
		Evidence: fmt.Sprintf("%v is in no vrrp and is not a local address", vip),
		Advice:   adviceToElect(vip),
	})
}

// adviceToElect takes the place of ip addr, because an address that is added by hand would not fail over.
func adviceToElect(vip netip.Addr) string {
	return fmt.Sprintf("Add %v to the addresses of a vrrp on both directors, and permit it with --allow-address, "+
		"unless keepalived or another program moves it.", vip)
}

// unclaimed rates a VIP that no host has, although clients may not need it yet. The daemon only warns of it, because it
// would wake somebody. The doctor is asked why clients fail, and this is the likeliest answer.
func (e *ruleContext) unclaimed(f Finding) Finding {
	if e.inspection == nil {
		f.Severity, f.Suspected = Hint, true
	} else {
		f.Severity, f.Confidence = Problem, Unanswered
	}
	return f
}

// isReachedWithout reports whether clients of any virtual server reach a VIP that is no local address, or have done so.
func (e *ruleContext) isReachedWithout(vip netip.Addr) bool {
	isReached := func(s Service) bool { return s.Addr.Addr() == vip && e.clientsArrive(s) }
	return e.isNeedless(needOfVIP(vip)) || slices.ContainsFunc(e.site.Services, isReached)
}

// ipv6Enabled examines the clients' link, or all if that is unknown. On the others, IPv6 may be off to keep clients out.
func (e *ruleContext) ipv6Enabled(front link) {
	for _, l := range e.links {
		mayHaveClients := front.index == 0 || l == front
		if disabled := l.ipv6("disable_ipv6"); mayHaveClients && l.works() && e.sysctls[disabled] != 0 {
			e.report(Finding{
				Name: IPv6Disabled, Severity: Hint,
				Effect:   "IPv6 clients cannot connect through this interface.",
				Evidence: e.show(disabled),
				Fix:      []string{disabled.set(0)},
			})
		}
	}
}

// vipResolves is never certain: a router may have a route to the VIP, and a backup may hide it on purpose.
func (e *ruleContext) vipResolves(vip netip.Addr) {
	const (
		sameLink   = 1 // values of arp_ignore
		sameSubnet = 2
		never      = 8
	)
	l, onLink := e.linkTowards(vip)
	if !onLink || !l.ethernet || !e.holds(vip) || len(e.owners[neighbour{l.index, vip}]) > 0 {
		return
	}
	a, assigned := e.addresses[vip]
	parked := !assigned || a.link.onlyHolds()
	setting, ignore := e.effective(l, "arp_ignore")
	f := Finding{
		Name: VIPUnanswered, Severity: e.possibleIf(!e.site.isBackup() && !e.clientsArrive(e.service)),
		Effect: "Clients cannot connect unless they have a route to the VIP, because the director does not answer neighbour requests for it.",
		Fix:    []string{addAddress(hostPrefix(vip), l.name)},
	}
	ignoresOtherLinks := ignore == sameLink || ignore == sameSubnet
	switch {
	case l.noARP:
		f.Evidence, f.Fix = l.name+" has the flag NOARP", []string{command("ip link set dev", l.name, "arp", "on")}
	case vip.Is4() && ignore == never:
		f.Evidence, f.Fix = e.show(setting), []string{setting.set(0)}
	case vip.Is4() && parked && ignoresOtherLinks:
		f.Evidence = fmt.Sprintf("%v is not on %s, and %s", vip, l.name, e.show(setting))
	case vip.Is6() && parked && e.isOff(l.ipv6("proxy_ndp")) && e.isOff(allLinks.ipv6("proxy_ndp")):
		f.Evidence = fmt.Sprintf("%v is not on %s", vip, l.name)
	default:
		return
	}
	if _, floating := e.site.Floating[vip]; floating && parked { // any of the fixes would make a backup answer too
		f.Fix, f.Advice = nil, "LuaVS manages this address, and a backup hides it on purpose. Run luavs status to see which director is master."
	}
	e.report(f)
}

func (e *ruleContext) vipOwners(vip netip.Addr) {
	if e.isServingBackup() {
		return
	}
	front := e.clientLink(vip)
	ours := front.index != 0 && e.addresses[vip].link == front
	var servers []packet.MAC
	for _, d := range e.remoteServers(e.service) {
		host := d.Addr.Addr()
		l := e.routeTo(host).link
		for _, mac := range e.owners[neighbour{l.index, host}] {
			if d.Forward != ipvs.NAT && slices.Contains(e.owners[neighbour{l.index, vip}], mac) && !e.isRouter(mac) {
				servers = append(servers, mac)
				e.serverClaims(vip, host, l, ours && l == front)
			}
		}
	}
	for _, mac := range e.owners[neighbour{front.index, vip}] {
		if ours && !slices.Contains(servers, mac) {
			e.report(Finding{
				Name: VIPConflict, Severity: e.problemIf(!e.isRouter(mac)),
				Effect:   "Clients may reach another host instead of this director.",
				Evidence: fmt.Sprintf("%v also answers for %v on %s", mac, vip, front.name),
				Advice:   "Remove the address from that host. If it is another director, check that both have the same id, and that VRRP packets pass between the two.",
			})
		}
	}
}

func (e *ruleContext) serverClaims(vip, server netip.Addr, l link, certain bool) {
	f := Finding{
		Name: ServerAnswersARP, Severity: e.problemIf(certain),
		Effect:   "Clients and routers on the server's network bypass the director, and are not balanced.",
		Evidence: fmt.Sprintf("%v answers for %v on %s", server, vip, l.name),
		FixOn:    server.String(),
		Fix:      []string{ip(vip, "addr flush to", hostPrefix(vip)), addAddress(hostPrefix(vip), "lo")},
		Advice:   "Skip this if that server is also the active director. Neighbours recover when their cache entry expires.",
	}
	if vip.Is4() {
		f.Fix = []string{hideFromARP}
		f.Advice += " The VIP must be on lo or a tunnel interface there."
	}
	e.report(f)
}

// isRouter reports whether a MAC address is that of a gateway, which may answer for any address as a proxy.
func (e *ruleContext) isRouter(mac packet.MAC) bool {
	r := e.routeTo(remoteClient[e.service.Family])
	return slices.Contains(e.owners[neighbour{r.link.index, r.gateway}], mac)
}
