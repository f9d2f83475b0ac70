package doctor

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"

	"luavs/cmd/luavs/doctor/packet"
	"luavs/ipvs"
)

// A neighbour is an address on a link.
type neighbour struct {
	link int
	addr netip.Addr
}

func (r route) nextHop(to netip.Addr) neighbour {
	return neighbour{r.link.index, cmp.Or(r.gateway, to)}
}

// Probe adds to the facts of [Inspect] who answers for the VIPs, and how the servers respond.
func (f *Facts) Probe(ctx context.Context, site Site) {
	f.missed("who answers for the VIPs and servers", f.probeNeighbours(ctx, site))
	syns := map[packet.SYN]bool{}
	for _, s := range site.Services {
		for _, p := range f.pathsOf(s) {
			t := f.trialOf(p)
			for _, syn := range []packet.SYN{t.control, t.forwarded, t.outside} {
				if syn.From.IsValid() {
					syns[syn] = true
				}
			}
		}
	}
	replies, err := packet.Connect(ctx, slices.Collect(maps.Keys(syns)))
	f.replies = replies
	f.missed("how the servers respond", err)
}

func (f *Facts) probeNeighbours(ctx context.Context, site Site) error {
	questions := map[neighbour]packet.Question{}
	ask := func(q packet.Question, canAsk bool) {
		if canAsk {
			questions[neighbour{q.Link, q.Addr}] = q
		}
	}
	for _, r := range f.routes {
		if r.gateway.IsValid() {
			ask(f.question(r.nextHop(r.gateway), f.otherAddress(r.link, r.gateway)))
		}
	}
	for _, s := range site.Services {
		for _, vip := range slices.Concat(site.vipsOf(s), f.namedVIPs(s)) {
			for _, q := range f.searchFor(site, s, vip) {
				ask(q, true)
			}
		}
		for _, p := range f.pathsOf(s) {
			ask(f.question(p.nextHop(), p.route.source))
			if p.server.Forward != ipvs.NAT {
				ask(f.questionForVIP(p.route.link, p.vip()))
			}
		}
	}
	answers, err := packet.Neighbours(ctx, slices.Collect(maps.Values(questions)))
	own := map[packet.MAC]bool{}
	for _, l := range f.links {
		own[l.mac] = true
	}
	f.owners = map[neighbour][]packet.MAC{}
	for q, macs := range answers {
		if f.holds(q.Addr) { // another interface of this host may be on the same network
			macs = slices.DeleteFunc(macs, func(m packet.MAC) bool { return own[m] })
		}
		f.owners[neighbour{q.Link, q.Addr}] = macs
	}
	return err
}

// question returns the request for the MAC address of a neighbour, and whether its link can carry it.
func (f *Facts) question(n neighbour, from netip.Addr) (q packet.Question, canAsk bool) {
	l := f.links[n.link]
	return packet.Question{Link: n.link, Addr: n.addr, From: from, FromMAC: l.mac}, l.resolves() && from.BitLen() == n.addr.BitLen()
}

// searchFor returns the questions that find the host with a VIP. One that has worked outside the director's subnets may
// have moved to another director, which is probably next to the same router or the same servers.
func (f *Facts) searchFor(site Site, s Service, vip netip.Addr) (all []packet.Question) {
	links := []link{f.clientLink(vip)}
	if links[0].index == 0 && site.Past.confidenceOf(needOfVIP(vip)) == Lost {
		links = []link{f.routeTo(vip).link}
		for _, d := range f.remoteServers(s) {
			links = append(links, f.routeTo(d.Addr.Addr()).link)
		}
	}
	for _, l := range slices.Compact(links) {
		if q, canAsk := f.questionForVIP(l, vip); canAsk {
			all = append(all, q)
		}
	}
	return all
}

// isPending reports whether a question has neither been answered nor been asked in vain.
func (f *Facts) isPending(q packet.Question) bool {
	_, asked := f.owners[neighbour{q.Link, q.Addr}]
	return !asked
}

// questionForVIP asks as a client does, so that proxies and filters treat it alike. Only a director that has the VIP on
// its network asks from 0.0.0.0. Proxies ignore that, but a host that is testing the address takes it for a conflict
// (RFC 5227).
func (f *Facts) questionForVIP(l link, vip netip.Addr) (q packet.Question, canAsk bool) {
	from := f.otherAddress(l, vip)
	a, assigned := f.addresses[vip]
	if vip.Is4() && assigned && !a.link.onlyHolds() {
		from = netip.IPv4Unspecified()
	}
	return f.question(neighbour{l.index, vip}, from)
}

// otherAddress returns an address of a link that has the family of another, preferably from its subnet.
func (f *Facts) otherAddress(l link, other netip.Addr) (found netip.Addr) {
	for _, a := range f.subnets {
		if a.link != l || a.Addr() == other || a.Addr().Is4() != other.Is4() || a.dadFailed {
			continue
		}
		if a.Contains(other) {
			return a.Addr()
		}
		found = cmp.Or(found, a.Addr())
	}
	return found
}

// A path leads from an entrance of a service to a server on another host.
type path struct {
	at     ipvs.ServiceKey
	server ipvs.Destination
	route  route
}

func (p path) vip() netip.Addr    { return p.at.Addr.Addr() }
func (p path) host() netip.Addr   { return p.server.Addr.Addr() }
func (p path) nextHop() neighbour { return p.route.nextHop(p.host()) }

// target returns the destination of the packets that the server's application gets.
func (p path) target() netip.AddrPort {
	if p.server.Forward != ipvs.NAT {
		return p.at.Addr
	}
	return netip.AddrPortFrom(p.host(), cmp.Or(p.server.Addr.Port(), p.at.Addr.Port()))
}

func (f *Facts) pathsOf(s Service) (all []path) {
	for _, d := range f.remoteServers(s) {
		for _, at := range f.entrances(s) {
			all = append(all, path{at: at, server: d, route: f.routeTo(d.Addr.Addr())})
		}
	}
	return all
}

// A trial is the probes of a path. Those without a source cannot be sent.
type trial struct {
	control   packet.SYN // to the server's own address
	forwarded packet.SYN // as IPVS forwards it, from the director's address next to the server
	outside   packet.SYN // the same from the clients' side, so that the server replies as it does to them
}

func (f *Facts) trialOf(p path) (t trial) {
	macs := f.owners[p.nextHop()]
	if p.at.Protocol != ipvs.TCP || p.target().Port() == 0 || len(macs) == 0 {
		return t
	}
	near := p.route.source
	t.control = packet.SYN{From: near, To: netip.AddrPortFrom(p.host(), p.target().Port()), Link: p.route.link.index, NextHop: macs[0]}
	syn := packet.SYN{To: p.target(), Link: t.control.Link, NextHop: t.control.NextHop}
	if p.server.Forward == ipvs.Tunnel {
		syn.Tunnel, syn.Encapsulation = p.host(), p.server.Encapsulation
	}
	t.forwarded, t.outside = syn, syn
	if near.Is4() == p.vip().Is4() && near != syn.To.Addr() {
		t.forwarded.From = near
	}
	far := f.otherAddress(f.likelyClientLink(p.at), p.vip())
	if !far.IsGlobalUnicast() && p.server.Forward == ipvs.NAT && f.holds(p.vip()) {
		far = p.vip()
	}
	if l, _ := f.linkTowards(far); far.IsGlobalUnicast() && l != p.route.link {
		t.outside.From = far
	}
	return t
}
