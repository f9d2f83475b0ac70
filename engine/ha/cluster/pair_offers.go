package cluster

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/ha/gossip"
)

// This file brings each director the offers of its peers. A swap carries only digests, so that neither the traffic nor
// the delay of a command grows with the number of virtual servers. What a peer lacks travels as a bulk message.

// An Offer is what a director tells its peers about one of its virtual servers.
type Offer = gossip.Offer

// An Ability says whether a director could serve the clients of a virtual server. Different releases exchange these
// values.
type Ability = gossip.Ability

// The values of an [Ability].
const (
	AbilityServes    Ability = "serves"
	AbilityFails     Ability = "fails"
	AbilityUndecided Ability = "undecided" // It waits for its first results, or is isolated.
)

// An OfferedService is a virtual server of this director, which a peer may have to take over. Only its Offer leaves the
// director.
type OfferedService struct {
	Offer
	Name string

	// Addr is not valid for a firewall mark.
	Addr netip.Addr

	// CheckLag is how much later than another director this one may notice that the servers have failed or recovered.
	CheckLag time.Duration
}

// Offers are all that a director expects of its peers. They leave out checks, jobs, policy functions, weights, persistence,
// servers from sources other than files, monitors, the virtual servers of an announce, and VIPs without a virtual server.
type Offers struct {
	// Services has the virtual servers by their keys.
	Services map[string]OfferedService

	HasNotifier bool
}

// HasPeers reports whether the director shares with peers, and not through etcd.
func (g *Group) HasPeers() (hasPeers bool) {
	g.locked(func() { hasPeers = g.pair != nil })
	return hasPeers
}

// ReportOffers tells the peers what this director offers, and compares that with their offers. The group keeps the map.
// Call it every few seconds, because differences grow older only in a comparison.
func (g *Group) ReportOffers(own Offers) {
	g.change(func() {
		if g.pair != nil {
			g.pair.setOffers(own)
			g.pair.compare()
		}
	})
}

func (p *pair) setOffers(own Offers) {
	offers := make(map[string]Offer, len(own.Services))
	for key, offered := range own.Services {
		// The address of a director never fails over.
		isOfOneDirector := slices.ContainsFunc(p.Peers, func(peer netip.AddrPort) bool { return peer.Addr() == offered.Addr })
		offered.IsExempt = offered.IsExempt || isOfOneDirector
		offers[key] = offered.Offer
	}
	if p.offers.Digest == "" || !maps.Equal(offers, p.offers.Offers) {
		p.offers = gossip.NewOfferTable(offers)
		p.g.spreadToPeers()
	}
	if own.HasNotifier != p.own.HasNotifier {
		p.g.spreadToPeers()
	}
	p.own = own
}

// failover returns what a state says about this director's part in a failover.
func (p *pair) failover() *gossip.Failover {
	f := &gossip.Failover{Routers: p.g.routers, HasNotifier: p.own.HasNotifier, Offers: p.offers.Digest}
	for _, n := range p.neighbours {
		if digest := n.offers.Digest; digest != "" && digest != f.Offers {
			f.OtherOffers = append(f.OtherOffers, digest)
		}
	}
	return f
}

// tableWith returns a table that this director has, whichever director it came from.
func (p *pair) tableWith(digest gossip.Digest) (_ gossip.OfferTable, found bool) {
	if digest == "" {
		return gossip.OfferTable{}, false
	}
	for _, n := range p.neighbours {
		if n.offers.Digest == digest {
			return n.offers, true
		}
	}
	return p.offers, p.offers.Digest == digest
}

// hasTable reports whether the peer has said that it has a table.
func (n *neighbour) hasTable(t gossip.OfferTable) bool {
	if n.failover == nil || t.Digest == "" {
		return false
	}
	return n.failover.Offers == t.Digest || slices.Contains(n.failover.OtherOffers, t.Digest)
}

// matchOffers draws what follows from the digests in a peer's last state. Directors that agree need to send nothing.
func (p *pair) matchOffers(n *neighbour) {
	if n.failover == nil {
		return
	}
	if table, found := p.tableWith(n.failover.Offers); found {
		n.offers = table
	}
	if n.hasTable(p.offers) {
		n.givenOffers = p.offers
	}
}

// owesOffers reports whether a peer compares offers, and lacks the current ones of this director.
func (p *pair) owesOffers(n *neighbour) bool {
	if !n.isInTouch() || n.failover == nil || p.offers.Digest == "" {
		return false
	}
	someHasVRRP := len(p.g.routers) > 0 || len(n.failover.Routers) > 0
	return someHasVRRP && !n.hasTable(p.offers)
}

// giveOffers returns what a peer lacks, and notes that it is being sent.
func (p *pair) giveOffers(n *neighbour) *gossip.OfferUpdate {
	var base gossip.OfferTable
	if n.hasTable(n.givenOffers) {
		base = n.givenOffers
	}
	n.givenOffers = p.offers
	return new(p.offers.UpdateFrom(base))
}

// receiveOffers applies the update in a bulk message. If its base is gone, the sender learns that from the next swap.
func (p *pair) receiveOffers(s gossip.State) {
	n := p.neighbourAt(s.From)
	if s.Offers == nil || n == nil || p.node == nil {
		return
	}
	base, hasBase := p.tableWith(s.Offers.Base)
	if hasBase || s.Offers.Base == "" {
		n.offers = base.With(*s.Offers)
		p.compare()
	}
	p.node.Greet(n.addr)
}
