package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"luavs/cmd/luavs/doctor/firewall"
	"luavs/engine/ha/vrrp"
	"luavs/ipvs"
)

// This file traces the packets that directors send to each other. Its findings are hints: clients are affected only
// at the next failover, or once two masters show up as a vip-conflict.

// Where the packets go unless something else is configured. See RFC 9568 and net/netfilter/ipvs/ip_vs_sync.c.
var (
	vrrpGroup4 = netip.MustParseAddr("224.0.0.18")
	vrrpGroup6 = netip.MustParseAddr("ff02::12")
	syncGroup  = netip.MustParseAddrPort("224.0.0.81:8848")
)

// somePort stands for a port that the kernel chooses, so that a rule for another port does not make a trace doubtful.
const somePort = 50000

// A channel is one kind of traffic between directors.
type channel struct {
	name   Name
	effect string
	what   string // its packets, for the operator
}

var (
	vrrpChannel = channel{
		name: FirewallDropsVRRP, what: "VRRP advertisements",
		effect: "Two directors may hold the VIPs at the same time",
	}
	syncChannel = channel{
		name: FirewallDropsSync, what: "connection synchronisation",
		effect: "The next failover resets all connections",
	}
	shareChannel = channel{
		name: FirewallDropsShare, what: "the packets of share",
		effect: "Commands such as drains may not reach the other director",
	}
)

func (e *ruleContext) examineDirectors() {
	for _, spec := range e.site.Routers {
		e.vrrpPasses(spec)
		if spec.Sync != "" {
			e.syncPasses(ipvs.Daemon{Role: ipvs.Master, Interface: spec.Sync})
			e.syncPasses(ipvs.Daemon{Role: ipvs.Backup, Interface: spec.Sync})
			e.syncRefreshes()
		}
	}
	for _, d := range e.syncDaemons {
		e.syncPasses(d)
	}
	e.sharePasses()
}

func (e *ruleContext) vrrpPasses(spec vrrp.Spec) {
	advertised := spec.Advertised()
	if spec.ID == 0 || len(advertised) == 0 {
		return
	}
	advert := firewall.Packet{Family: ipvs.FamilyOf(advertised[0]), Protocol: firewall.VRRP, State: firewall.New}
	if len(spec.Peers) == 0 {
		group := vrrpGroup4
		if advert.Family == ipvs.INET6 {
			group = vrrpGroup6
		}
		advert.To = netip.AddrPortFrom(cmp.Or(spec.Multicast, group), 0)
		e.arrives(vrrpChannel, advert, spec.Interface)
		e.leaves(vrrpChannel, advert, spec.Interface)
		return
	}
	own := e.ownAddressOn(spec.Interface, spec.Peers)
	for _, peer := range e.otherDirectors(spec.Peers) {
		advert.From, advert.To = netip.AddrPortFrom(peer, 0), netip.AddrPortFrom(own, 0)
		e.arrives(vrrpChannel, advert, spec.Interface)
		e.leaves(vrrpChannel, reversed(advert), spec.Interface)
	}
}

// syncPasses knows the sender only if a vrrp on the same interface lists its peers.
func (e *ruleContext) syncPasses(d ipvs.Daemon) {
	group := netip.AddrPortFrom(cmp.Or(d.Group, syncGroup.Addr()), cmp.Or(d.Port, syncGroup.Port()))
	update := firewall.Packet{Family: ipvs.FamilyOf(group.Addr()), Protocol: ipvs.UDP, To: group, State: firewall.New}
	if d.Role == ipvs.Master {
		e.leaves(syncChannel, update, d.Interface)
		return
	}
	var senders []netip.Addr
	for _, spec := range e.site.Routers {
		if spec.Interface == d.Interface && len(spec.Peers) > 0 && ipvs.FamilyOf(spec.Peers[0]) == update.Family {
			senders = append(senders, e.otherDirectors(spec.Peers)...)
		}
	}
	if len(senders) == 0 {
		e.arrives(syncChannel, update, d.Interface)
	}
	for _, sender := range senders {
		update.From = netip.AddrPortFrom(sender, 0)
		e.arrives(syncChannel, update, d.Interface)
	}
}

// syncRefreshes looks for a kernel that synchronises a connection by its count of packets, which a quiet one does not
// reach. A period in sync_threshold applies even with sync_refresh_period; see ip_vs_sync_conn_needed.
func (e *ruleContext) syncRefreshes() {
	const everyPacket, refreshSeconds = 1, 10
	var evidence string
	switch period := e.sysctls[vsSyncThreshold]; {
	case period > everyPacket:
		evidence = fmt.Sprintf("%v synchronises a connection only once in %d packets", vsSyncThreshold, period)
	case period == 0 && e.isOff(vsSyncRefresh):
		evidence = e.show(vsSyncRefresh)
	default:
		return
	}
	e.report(Finding{
		Name: SyncRefreshOff, Severity: Hint,
		Effect:   "The next failover resets quiet connections, because the backup does not learn of them, or forgets them.",
		Evidence: evidence,
		Fix:      []string{command("sysctl -w", vsSyncThreshold.String()+"=0 0"), vsSyncRefresh.set(refreshSeconds)},
		Advice:   "Put both settings into a file in /etc/sysctl.d on every director.",
	})
}

// sharePasses traces UDP, and the first packets of a TCP connection in each direction.
func (e *ruleContext) sharePasses() {
	peers := e.site.SharePeers
	at := slices.IndexFunc(peers, func(p netip.AddrPort) bool { return e.holds(p.Addr()) })
	if at < 0 { // the daemon reports that
		return
	}
	own := peers[at]
	for _, peer := range peers {
		if e.holds(peer.Addr()) {
			continue
		}
		link := e.routeTo(peer.Addr()).link.name
		probe := firewall.Packet{Family: ipvs.FamilyOf(own.Addr()), Protocol: ipvs.UDP, From: peer, To: own, State: firewall.New}
		e.arrives(shareChannel, probe, link)
		e.leaves(shareChannel, reversed(probe), link)

		request, response := handshake(peer.Addr(), own)
		e.arrives(shareChannel, request, link)
		e.leaves(shareChannel, response, link)

		request, response = handshake(own.Addr(), peer)
		e.leaves(shareChannel, request, link)
		e.arrives(shareChannel, response, link)
	}
}

// handshake returns the first two packets of a TCP connection.
func handshake(from netip.Addr, to netip.AddrPort) (request, response firewall.Packet) {
	request = firewall.Packet{
		Family: ipvs.FamilyOf(from), Protocol: ipvs.TCP, From: netip.AddrPortFrom(from, 0), To: to, State: firewall.New, Flags: firewall.SYN,
	}
	response = reversed(request)
	response.State, response.Flags = firewall.Established, firewall.SYNACK
	return request, response
}

func reversed(p firewall.Packet) firewall.Packet {
	p.From, p.To = p.To, p.From
	return p
}

// otherDirectors returns the peers without this director.
func (e *ruleContext) otherDirectors(peers []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(peers), e.holds)
}

// ownAddressOn returns the address at which peers reach this director on an interface; the zero address if it has none.
func (e *ruleContext) ownAddressOn(name string, peers []netip.Addr) netip.Addr {
	if at := slices.IndexFunc(peers, e.holds); at >= 0 {
		return peers[at]
	}
	for _, l := range e.links {
		if l.name == name {
			return e.otherAddress(l, peers[0])
		}
	}
	return netip.Addr{}
}

func (e *ruleContext) arrives(c channel, p firewall.Packet, link string) {
	p.In, p.ToLocal = link, !p.To.Addr().IsMulticast()
	e.traceChannel(c, p, beforeIPVS, "incoming")
}

func (e *ruleContext) leaves(c channel, p firewall.Packet, link string) {
	p.Out = link
	e.traceChannel(c, p, afterIPVS, "outgoing")
}

func (e *ruleContext) traceChannel(c channel, p firewall.Packet, hooks []firewall.Hook, direction string) {
	example := p
	if p.Protocol != firewall.VRRP {
		example.From = netip.AddrPortFrom(p.From.Addr(), cmp.Or(p.From.Port(), somePort))
		example.To = netip.AddrPortFrom(p.To.Addr(), cmp.Or(p.To.Port(), somePort))
	}
	for _, o := range e.firewall.Trace(example, hooks...) {
		if o.Action != firewall.Drop {
			continue
		}
		if o.Reach != firewall.All {
			e.report(Gap("whether "+c.what+" can pass a firewall rule that depends on the sender, or on an unsupported match", o.Text))
			continue
		}
		e.report(Finding{
			Name: c.name, Severity: Hint, Evidence: o.Text,
			Effect: fmt.Sprintf("%s, because the firewall drops %s (%s).", c.effect, c.what, direction),
			Advice: adviceToAdmit(o.Chain, p),
		})
	}
}
