package cluster

import (
	"net/netip"
	"slices"
)

// A Difference is one way in which a peer and this director differ.
type Difference struct {
	Peer netip.AddrPort `json:"peer"`
	Kind DifferenceKind `json:"kind"`

	// IsHere is true if it is this director that lacks something, and false if it is the peer or neither.
	IsHere bool `json:"here,omitempty"`

	// Services has the names of the virtual servers, sorted. One that only the peer declares has its key instead.
	Services []string `json:"services,omitempty"`

	// Obstacle is set for [DiffersInAbility] if the cause is a setting, as in "net.ipv4.ip_forward is 0".
	Obstacle string `json:"obstacle,omitempty"`

	// IsOverdue is true if the peer has lacked something for longer than a deployment takes. Only the director that
	// has it sets this, so that a pair reports it once.
	IsOverdue bool `json:"overdue,omitempty"`

	// These are set for [DiffersInID].
	VIP    string `json:"vip,omitempty"`
	ID     uint8  `json:"id,omitempty"`
	PeerID uint8  `json:"peer_id,omitempty"`
}

// A DifferenceKind says what differs. The values are saved, and appear in the status.
type DifferenceKind string

// The kinds of difference.
const (
	DiffersInService  DifferenceKind = "service"  // One director does not declare the virtual servers.
	DiffersInVIP      DifferenceKind = "vip"      // One director would not get their VIPs.
	DiffersInAbility  DifferenceKind = "ability"  // Only one director could serve them.
	DiffersInServers  DifferenceKind = "servers"  // The files list different servers for them.
	DiffersInID       DifferenceKind = "id"       // The vrrps of a VIP have different ids.
	DiffersInNotifier DifferenceKind = "notifier" // One director has no notifier.
)

// LosesClients reports whether the clients of some virtual servers would not be served while the peer is master.
func (d Difference) LosesClients() bool {
	return !d.IsHere && slices.Contains([]DifferenceKind{DiffersInService, DiffersInVIP, DiffersInAbility}, d.Kind)
}

// A side is one of two directors in a comparison.
type side struct {
	// routers leaves out the simulated ones.
	routers     []Router
	offers      map[string]Offer
	hasNotifier bool
}

func realRouters(routers []Router) []Router {
	return slices.DeleteFunc(slices.Clone(routers), func(r Router) bool { return r.IsSimulated })
}

func hasVIP(routers []Router, vip string) bool {
	return slices.ContainsFunc(routers, func(r Router) bool { return slices.Contains(r.VIPs, vip) })
}

// A comparison is between this director and one peer. Both arrive at the same result.
type comparison struct {
	ours, theirs side

	// thirdRouters are those of all further peers, and isThirdUnknown is true if one of them has not said.
	thirdRouters   []Router
	isThirdUnknown bool
}

// compare renews the differences of all peers.
func (p *pair) compare() {
	isLoaded := p.g.routers != nil && p.offers.Digest != ""
	if !isLoaded {
		return
	}
	for _, n := range p.neighbours {
		p.compareWith(n)
	}
	p.g.gaps.save(p.Peers)
}

func (p *pair) compareWith(n *neighbour) {
	gaps := &p.g.gaps
	switch {
	case n.isInTouch() && n.failover == nil:
		// The peer omits this while its pair is being replaced, which is no difference.
		n.variations = nil
		gaps.update(n.addr, nil)
	case !n.isInTouch(), n.failover.Routers == nil, n.failover.Offers == "":
		// A restart of the peer repairs nothing, so only a change on this director can close a gap meanwhile.
		n.variations = nil
		gaps.retain(n.addr, p.mayPersist)
	case n.failover.Offers == n.offers.Digest:
		c := p.comparisonWith(n)
		n.variations = c.variations(n.addr, p.nameOf)
		gaps.update(n.addr, p.sightings(c))
	}
}

func (p *pair) comparisonWith(n *neighbour) comparison {
	c := comparison{
		ours:   side{realRouters(p.g.routers), p.offers.Offers, p.own.HasNotifier},
		theirs: side{realRouters(n.failover.Routers), n.offers.Offers, n.failover.HasNotifier},
	}
	for _, third := range p.neighbours {
		switch {
		case third == n:
		case third.failover == nil || third.failover.Routers == nil:
			c.isThirdUnknown = true
		default:
			c.thirdRouters = append(c.thirdRouters, realRouters(third.failover.Routers)...)
		}
	}
	return c
}

// mayPersist reports whether a gap outlasts the contact with its peer. Of its own gaps, this director keeps those that
// it can see ending without a comparison.
func (p *pair) mayPersist(g gap) bool {
	offer, isDeclared := p.offers.Offers[g.Service]
	switch {
	case len(realRouters(p.g.routers)) == 0, offer.IsExempt:
		return false
	case !g.IsHere:
		return isDeclared
	case g.Kind == DiffersInService:
		return !isDeclared
	case g.Kind == DiffersInVIP:
		return isDeclared && offer.VIP == "" && !offer.IsLocal
	}
	return g.Obstacle != "" && offer.Obstacle != ""
}

// isCompared reports whether other must match a virtual server of owner.
func (c comparison) isCompared(service string, owner, other side) bool {
	offer := owner.offers[service]
	theirs, isDeclared := other.offers[service]
	switch {
	case len(owner.routers) == 0, offer.IsExempt, theirs.IsExempt:
		return false
	case offer.VIP == "":
		// If only one director declares it, the address is presumably that director's own.
		return isDeclared
	case hasVIP(other.routers, offer.VIP):
		return true
	}
	mayHaveOtherBackup := c.isThirdUnknown || hasVIP(c.thirdRouters, offer.VIP)
	return !mayHaveOtherBackup
}

// gapIn returns what other lacks to serve a virtual server of owner, or "". It is not certain if other may be unable to
// serve it, but either director is undecided or both fail.
func (c comparison) gapIn(service string, owner, other side) (_ DifferenceKind, isCertain bool) {
	offer := owner.offers[service]
	theirs, isDeclared := other.offers[service]
	lacksRouter := offer.VIP != "" && !hasVIP(other.routers, offer.VIP)
	lacksAddress := offer.IsLocal && !theirs.IsLocal && theirs.VIP == ""
	switch {
	case !c.isCompared(service, owner, other):
		return "", true
	case !isDeclared:
		return DiffersInService, true
	case lacksRouter, lacksAddress:
		return DiffersInVIP, true
	case obstacleOf(service, owner, other) != "":
		return DiffersInAbility, offer.Ability == AbilityServes
	case theirs.Ability == AbilityServes:
		return "", true
	}
	return DiffersInAbility, offer.Ability == AbilityServes && theirs.Ability == AbilityFails
}

// obstacleOf returns the setting that keeps other from serving a virtual server of owner, or "". One that both have
// may be intended, as behind a DNAT rule.
func obstacleOf(service string, owner, other side) string {
	if owner.offers[service].Obstacle != "" {
		return ""
	}
	return other.offers[service].Obstacle
}

// variations returns the differences that stay hints, because the clients are still served after a failover.
func (c comparison) variations(peer netip.AddrPort, nameOf func(service string) string) (all []Difference) {
	isPartner := false
	for _, ours := range c.ours.routers {
		theirs, isCommon := routerWithAny(c.theirs.routers, ours.VIPs)
		isPartner = isPartner || isCommon
		if isCommon && theirs.ID != ours.ID {
			all = append(all, Difference{Peer: peer, Kind: DiffersInID, VIP: ours.VIPs[0], ID: ours.ID, PeerID: theirs.ID})
		}
	}
	var names []string
	for service := range c.ours.offers {
		if c.listsOtherServers(service) {
			names = append(names, nameOf(service))
		}
	}
	if names != nil {
		slices.Sort(names)
		all = append(all, Difference{Peer: peer, Kind: DiffersInServers, Services: names})
	}
	if isPartner && c.ours.hasNotifier != c.theirs.hasNotifier {
		all = append(all, Difference{Peer: peer, Kind: DiffersInNotifier, IsHere: c.theirs.hasNotifier})
	}
	return all
}

func (c comparison) listsOtherServers(service string) bool {
	ours := c.ours.offers[service]
	theirs, isDeclared := c.theirs.offers[service]
	mayBeIncomplete := ours.Ability == AbilityUndecided || theirs.Ability == AbilityUndecided
	agrees := ours.Servers == theirs.Servers || ours.ServersOrSelf == theirs.ServersOrSelf
	return isDeclared && !agrees && !mayBeIncomplete && c.isCompared(service, c.ours, c.theirs)
}
