package doctor

import (
	"fmt"
	"net/netip"
	"slices"

	"luavs/ipvs"
)

// markSet is certain only if a rule has been lost, because sockets, tc and BPF programs can set marks too.
func (e *ruleContext) markSet() {
	s := e.service
	if !e.unmarked[s.ServiceKey] {
		return
	}
	rule := needOfMark(s.ServiceKey)
	if e.isNeedless(rule) {
		e.report(Gap("what sets a firewall mark", fmt.Sprintf("no rule sets mark %d, but clients have arrived with it all the same", s.FWMark)))
		return
	}
	mayBeHidden := e.inspection != nil && e.partialFirewall
	isMissed := !e.clientsArrive(s) && e.expectsMark(e.site, s)
	e.report(Finding{
		Name: MarkNotSet, Severity: e.problemIf(isMissed), Confidence: confidenceIf(isMissed && !mayBeHidden, e.site.Past.confidenceOf(rule)),
		Effect:   "Clients do not reach the virtual server unless their packets get its firewall mark.",
		Evidence: fmt.Sprintf("no firewall rule was found that sets mark %d for %v", s.FWMark, s.Family),
		Advice:   fmt.Sprintf("Add one for your VIP: %s -t mangle -A PREROUTING -d VIP -j MARK --set-mark %d", iptablesFor[s.Family], s.FWMark),
	})
}

// expectsMark is false on a backup, which may have the rule only while it is master. If another program manages the
// VIPs that the rule has named, the director counts as a backup unless it has one of them, or no host does.
func (f *Facts) expectsMark(site Site, s Service) bool {
	if site.isBackup() {
		return false
	}
	vips := site.vipsOf(s)
	return len(vips) == 0 || slices.ContainsFunc(vips, func(vip netip.Addr) bool {
		owners, asked := f.ownersOfVIP(vip)
		isOrphaned := asked && len(owners) == 0
		return isOrphaned || f.delivers(s, vip)
	})
}

// markedVIPsLost concerns a mark that has no VIP left. One of several may have been retired.
func (e *ruleContext) markedVIPsLost() {
	if !e.lacksAllVIPs(e.site, e.service) || e.clientsArrive(e.service) {
		return
	}
	for _, vip := range e.site.vipsOf(e.service) {
		if e.site.Past.confidenceOf(needOfVIP(vip)) == Lost {
			e.vipAbsent(vip)
		}
	}
}

func (e *ruleContext) firewallMark() {
	s := e.service
	if s.FWMark == 0 {
		return
	}
	destinations := e.marked[s.ServiceKey]
	if len(e.entrances(s)) < max(len(destinations), 1) {
		e.report(Gap("the VIPs, filters and servers of a firewall mark", "its rules do not name single destination addresses"))
	}
	for _, d := range destinations {
		e.markDelivered(d.Network, d.Example.Addr.Addr())
	}
	for _, d := range e.remoteServers(s) {
		e.markLoops(d)
	}
}

// markLoops concerns tracked NAT packets, which a nat table routes again while they still have the mark.
func (e *ruleContext) markLoops(d ipvs.Destination) {
	host, mark := d.Addr.Addr(), e.service.FWMark
	if d.Forward == ipvs.NAT && e.sysctls[vsConntrack] != 0 && e.routes[lookup{to: host, mark: mark}].kind == local {
		e.report(Finding{
			Name: MarkLoops, Severity: e.possibleIf(e.inRotation(d)),
			Effect:   "If the firewall has NAT rules, packets for this server return to the director, and clients cannot connect.",
			Evidence: fmt.Sprintf("the local route for mark %d also matches %v, and %s", mark, host, e.show(vsConntrack)),
			Fix:      []string{ip(host, "rule add to", host, "fwmark", mark, "table", "main")},
		})
	}
}

func (e *ruleContext) markDelivered(network netip.Prefix, vip netip.Addr) {
	mark := e.service.FWMark
	_, floating := e.site.Floating[vip]
	if floating || e.holds(vip) {
		e.vipAssigned(vip)
		return
	}
	for own := range e.addresses {
		if network.Contains(own) {
			return
		}
	}
	kind := e.routes[lookup{to: vip, mark: mark}].kind
	owners, _ := e.ownersOfVIP(vip)
	if kind == "" || kind == local || len(owners) > 0 {
		return
	}
	if e.connections.visits[vip].After(e.service.Load.arrivedAfter) && e.service.Load.Busy {
		return
	}
	table := max(mark, mark+firstTable)
	e.report(Finding{
		Name: MarkNotLocal, Severity: e.possibleIf(!e.site.isBackup()),
		Effect:   "Marked packets bypass IPVS, which sees only packets that are delivered to this host.",
		Evidence: fmt.Sprintf("%v has no local route for mark %d", vip, mark),
		Fix:      []string{ip(vip, "route replace local", network, "dev", "lo", "table", table), ip(vip, "rule add fwmark", mark, "table", table)},
		Advice:   "This is not needed on a backup that gets the VIP when it becomes master.",
	})
}
