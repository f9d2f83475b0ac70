package doctor

import (
	"cmp"
	"net/netip"
	"slices"

	"luavs/cmd/luavs/doctor/firewall"
	"luavs/cmd/luavs/doctor/packet"
	"luavs/ipvs"
)

// Facts describe a host. What could not be read is absent, and has an entry in gaps.
type Facts struct {
	sysctls     map[sysctl]int
	links       map[int]link // by index
	addresses   map[netip.Addr]address
	subnets     []address // those with neighbours, longest prefix first
	routes      map[lookup]route
	rejects     []tableRoute  // read only if a lookup met one
	localRoutes []tableRoute  // of all tables; read only if a VIP looks forgotten
	syncDaemons []ipvs.Daemon // read only under backup_only, or for an inspection
	ftpHelper   bool          // ip_vs_ftp is loaded
	gaps        []Finding

	// These are costly to find out, so an [Examiner] has them only where it has followed up.
	owners      map[neighbour][]packet.MAC                 // other hosts that answered; absent if none was asked
	unmarked    map[ipvs.ServiceKey]bool                   // the firewall was read, and no rule may set the mark
	marked      map[ipvs.ServiceKey][]firewall.Destination // where the packets go; absent unless a rule may set the mark
	connections Sample

	*inspection // nil unless [Inspect] read the facts
}

type link struct {
	index, mtu                int
	name                      string
	mac                       packet.MAC
	up, carrier               bool
	ethernet, loopback, noARP bool
	dummy, xdp, vrf           bool
}

func (l link) works() bool { return l.up && l.carrier }

// resolves reports whether neighbours can be asked for their MAC addresses.
func (l link) resolves() bool { return l.works() && l.ethernet && !l.noARP }

// onlyHolds reports whether the link merely holds addresses, and leads to no other host.
func (l link) onlyHolds() bool { return l.loopback || l.dummy }

type address struct {
	netip.Prefix
	link      link
	dadFailed bool
}

// A lookup is a question to the routing tables. Only to is required.
type lookup struct {
	to, from  netip.Addr
	mark      uint32
	arrivesOn int // the index of a link, if the packet is another host's
}

// A routeKind is a type of route, named as in ip-route(8).
type routeKind string

const (
	unicast     routeKind = "unicast"
	local       routeKind = "local"
	blackhole   routeKind = "blackhole"
	unreachable routeKind = "unreachable"
	prohibit    routeKind = "prohibit"
	noRoute     routeKind = "none"
)

// A route answers a lookup. The zero route is unknown.
type route struct {
	kind            routeKind
	link            link
	gateway, source netip.Addr
	mtu             int
	table           uint32
}

func (r route) rejects() bool {
	return r.kind == blackhole || r.kind == unreachable || r.kind == prohibit
}

// A tableRoute is an entry of a routing table.
type tableRoute struct {
	kind  routeKind
	to    netip.Prefix
	table uint32
}

// remoteClient stands for the clients behind the default route. No packet is ever sent to it.
var remoteClient = map[ipvs.Family]netip.Addr{
	ipvs.INET:  netip.MustParseAddr("203.0.113.211"),
	ipvs.INET6: netip.MustParseAddr("2001:db8:ffff:ffff::211"),
}

func (f *Facts) routeTo(a netip.Addr) route { return f.routes[lookup{to: a}] }

// holds reports whether packets for an address are delivered to this host.
func (f *Facts) holds(a netip.Addr) bool {
	_, assigned := f.addresses[a]
	return assigned || f.routeTo(a).kind == local
}

// delivers reports whether packets for a VIP of a virtual server are delivered to this host, once they have its mark.
func (f *Facts) delivers(s Service, vip netip.Addr) bool {
	marked := lookup{to: vip, mark: s.FWMark}
	return f.holds(vip) || f.routes[marked].kind == local || f.routes[f.arrivalAt(s, vip)].kind == local
}

// arrivalAt returns the lookup for a client's packet to a VIP that this host does not hold, which a routing rule may
// deliver all the same. The packet arrives on the link that leads to the VIP. The VIP also stands in for the client,
// because that source is sure to pass reverse path filtering there.
func (f *Facts) arrivalAt(s Service, vip netip.Addr) lookup {
	return lookup{to: vip, from: vip, mark: s.FWMark, arrivesOn: f.routeTo(vip).link.index}
}

// mayDeliver reports whether some table has a local route for a VIP. A routing rule may select that table by a mark, a
// port or a source, which only the packet of a client has.
func (f *Facts) mayDeliver(vip netip.Addr) bool {
	return slices.ContainsFunc(f.localRoutes, func(r tableRoute) bool { return r.to.Contains(vip) })
}

// ownersOfVIP returns the other hosts that answer for a VIP, and whether they were asked on the clients' link. Outside
// the director's subnets that link is unknown, so an answer on any link counts, and silence proves nothing.
func (f *Facts) ownersOfVIP(vip netip.Addr) (owners []packet.MAC, asked bool) {
	if l := f.clientLink(vip); l.index != 0 {
		owners, asked = f.owners[neighbour{l.index, vip}]
		return owners, asked
	}
	for _, subnet := range f.subnets {
		owners = append(owners, f.owners[neighbour{subnet.link.index, vip}]...)
	}
	return owners, false
}

// linkTowards returns the link whose subnet contains an address, preferably one that works.
func (f *Facts) linkTowards(a netip.Addr) (l link, found bool) {
	for _, subnet := range f.subnets {
		if !subnet.Contains(a) {
			continue
		}
		isBetter := subnet.link.works() && !l.works()
		if !found || isBetter {
			l, found = subnet.link, true
		}
	}
	return l, found
}

// clientLink returns the link on which the clients of a VIP probably arrive; the zero link if unknown.
func (f *Facts) clientLink(vip netip.Addr) link {
	if a, ok := f.addresses[vip]; ok && !a.link.onlyHolds() {
		return a.link
	}
	l, _ := f.linkTowards(vip)
	return l
}

// likelyClientLink is clientLink, with the link of the default route as a guess for a routed VIP.
func (f *Facts) likelyClientLink(at ipvs.ServiceKey) link {
	return cmp.Or(f.clientLink(at.Addr.Addr()), f.routeTo(remoteClient[at.Family]).link)
}

// wayBack returns the lookup for a response from a VIP.
func (f *Facts) wayBack(vip, client netip.Addr) lookup {
	if !f.holds(vip) { // the kernel refuses to look up a foreign source
		return lookup{to: client}
	}
	return lookup{to: client, from: vip}
}

// responseTo returns the lookup for a NAT server's response, which is routed before IPVS gives it the VIP.
func (p path) responseTo(client netip.Addr) lookup {
	return lookup{to: client, from: p.host(), arrivesOn: p.route.link.index}
}

// remoteServers returns the servers on other hosts to which there is a route.
func (f *Facts) remoteServers(s Service) []ipvs.Destination {
	return slices.DeleteFunc(slices.Clone(s.Servers), func(d ipvs.Destination) bool {
		return d.Forward == ipvs.Local || f.routeTo(d.Addr.Addr()).kind != unicast
	})
}

func (f *Facts) runsSyncBackup() bool {
	return slices.ContainsFunc(f.syncDaemons, func(d ipvs.Daemon) bool { return d.Role == ipvs.Backup })
}

// missed records that something could not be read, if err is not nil.
func (f *Facts) missed(what string, err error) {
	if err != nil {
		f.gaps = append(f.gaps, Gap(what, err.Error()))
	}
}

// Gap returns the finding that something could not be examined.
func Gap(what, why string) Finding {
	return Finding{Name: NotExamined, Severity: Unexamined, Effect: "Could not examine " + what + ".", Evidence: why}
}
