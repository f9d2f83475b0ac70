package doctor

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"luavs/cmd/luavs/doctor/firewall"
	"luavs/ipvs"
)

// A sourceNAT brings back the responses of NAT servers that would otherwise bypass the director.
type sourceNAT struct {
	vip     netip.Addr
	clients netip.Prefix // the servers' subnet, or zero for all clients

	// isVIPShared is true if another host has the VIP too, so that responses to it may not arrive here.
	isVIPShared bool

	// mayExist is true if the rules may be in effect already. The daemon cannot tell, because it does not read the firewall.
	mayExist bool
}

func (site Site) sourceNAT(vip netip.Addr, clients netip.Prefix) sourceNAT {
	_, isFloating := site.Floating[vip]
	isAnnounced := isFloating && !site.Elected[vip]
	isOnServers := slices.ContainsFunc(site.Services, func(s Service) bool {
		return slices.Contains(site.vipsOf(s), vip) && slices.ContainsFunc(s.Servers, hasVIP)
	})
	return sourceNAT{vip: vip, clients: clients, isVIPShared: isAnnounced || isOnServers}
}

func hasVIP(d ipvs.Destination) bool { return d.Forward == ipvs.Direct || d.Forward == ipvs.Tunnel }

// rules returns the firewall commands; docs/how-to/network.md has the same ones. Clients get the VIP wherever possible. It
// moves with them in a failover, and it does not share the servers' allowance of ICMP errors with the health checks.
//
// The director's own connections get its own address, because responses to the VIP arrive only at the master. Leaving
// them untranslated is not enough: a backup that keeps the VIP on lo sends them from the VIP.
func (n sourceNAT) rules() []string {
	rule := iptablesFor[ipvs.FamilyOf(n.vip)] + " -t nat -A POSTROUTING"
	if n.clients.IsValid() {
		rule += fmt.Sprintf(" -s %v -d %[1]v", n.clients)
	}
	rule += fmt.Sprintf(" -m ipvs --vaddr %v --vmethod MASQ", n.vip)
	if n.isVIPShared {
		return []string{rule + " -j MASQUERADE"}
	}
	return []string{
		rule + " -m addrtype ! --src-type LOCAL -j SNAT --to-source " + n.vip.String(),
		rule + " -m addrtype --src-type LOCAL -j MASQUERADE",
	}
}

// commands set it up. After a failback, conntrack has missed some packets of each connection, and accepts the next ones
// only if it is liberal.
func (n sourceNAT) commands() []string {
	return append(n.rules(), trackConnections, conntrackLiberal.set(1))
}

// checkTranslatedAddress is the advice for clients that fail in spite of source NAT.
const checkTranslatedAddress = "Check the server's firewall, and that the server can reach the address to which that rule translates."

// advice leaves the decision to the operator, because the commands hide clients and affect other virtual servers.
func (n sourceNAT) advice() string {
	setUp := fmt.Sprintf("Source NAT hides the clients' addresses from the servers. It needs %v=1, "+
		"which also enables your other source NAT rules, and breaks direct routing and tunnels behind a stateful firewall. "+
		"If you accept that, run this on each director: %s", vsConntrack, strings.Join(n.commands(), "; "))
	if !n.mayExist {
		return setUp
	}
	return "If the director already has a rule for that, do not add another. " + checkTranslatedAddress + " " + setUp
}

// hasFullNAT reports whether a rule translates all clients on a path, or was written to. It is stricter than
// [ruleContext.translatesSource], because a server that is wrongly left without its gateway serves nobody.
func (e *ruleContext) hasFullNAT(p path) bool {
	request := e.requests(p.at)[0]
	return slices.ContainsFunc(e.sourceRules(p, request), func(o firewall.Obstacle) bool {
		if o.SelectsSource() {
			return false
		}
		isInEffect := o.Reach == firewall.All && e.isTracked(request)
		return isInEffect || o.SinglesOutServers()
	})
}
