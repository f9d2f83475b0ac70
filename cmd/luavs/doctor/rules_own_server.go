package doctor

import (
	"fmt"
	"net/netip"
	"slices"

	"luavs/ipvs"
)

// ownServer returns the address of the director if it is one of several servers that get packets for the VIP,
// which suggests that the others are directors too. Otherwise it returns the zero address.
func (e *ruleContext) ownServer() netip.Addr {
	keepsVIP := func(d ipvs.Destination) bool { return d.Weight > 0 && d.Forward != ipvs.NAT }
	for _, d := range e.service.Servers {
		host := d.Addr.Addr()
		isOwn := d.Weight > 0 && !host.IsLoopback() && e.holds(host)
		if isOwn && slices.ContainsFunc(e.remoteServers(e.service), keepsVIP) {
			return host
		}
	}
	return netip.Addr{}
}

// isServingBackup reports whether the director is a backup that has the VIP only as a real server. One of the
// other servers is then probably the master, which answers for the VIP and balances what it gets.
func (e *ruleContext) isServingBackup() bool {
	vip := e.service.Addr.Addr()
	a, assigned := e.addresses[vip]
	if !assigned || !a.link.onlyHolds() || e.site.Floating[vip] {
		return false
	}
	forwardsNothing := e.runsSyncBackup() && e.sysctls[vsBackupOnly] != 0
	onlyServes := forwardsNothing && e.ownServer().IsValid()
	return e.site.Elected[vip] || onlyServes
}

// mayLoop reports whether another director among the servers would take forwarded packets for those of clients.
// Under vrrp, the engine prevents that.
func (e *ruleContext) mayLoop() bool {
	return !e.site.Elected[e.service.Addr.Addr()] && e.ownServer().IsValid()
}

// directorsLoop is never certain: the facts do not show whether there is another director, or which packets a
// rule marks.
func (e *ruleContext) directorsLoop() {
	if e.sysctls[vsBackupOnly] != 0 || !e.mayLoop() {
		return
	}
	f := Finding{
		Name: DirectorsLoop, Severity: Hint,
		Effect:   "Some clients get no response if another real server is also a director, because the two forward packets to each other.",
		Evidence: fmt.Sprintf("the real server %v is this director, no vrrp covers the virtual server, and %s", e.ownServer(), e.show(vsBackupOnly)),
		Advice: "If so, let vrrp manage the VIP. Or run " + vsBackupOnly.set(1) + " on every director, and " +
			"ipvsadm --start-daemon backup --mcast-interface INTERFACE on the backups only.",
	}
	if e.service.FWMark != 0 {
		f.Advice = "If so, do not mark packets from other directors: add -m mac ! --mac-source MAC to the iptables rule, " +
			"or ether saddr != MAC to the nftables rule. With tunnels, mark only on the clients' interface."
	}
	e.report(f)
}
