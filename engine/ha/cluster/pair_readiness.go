package cluster

import (
	"reflect"
	"slices"
	"strings"

	"luavs/engine/ha/gossip"
	"luavs/internal/textfmt"
)

// A Router is what a director tells its peers about one of its vrrps.
type Router = gossip.Router

// A Readiness says whether a director could take over the VIPs of a vrrp. Different releases exchange these values.
type Readiness = gossip.Readiness

// The values of a [Readiness].
const (
	ReadinessReady      Readiness = "ready"      // It is eligible.
	ReadinessStarting   Readiness = "starting"   // It waits for its policies or its first check results.
	ReadinessYielded    Readiness = "yielded"    // An operator has run luavs yield there.
	ReadinessIneligible Readiness = "ineligible" // It is ineligible for another reason.
	ReadinessUnknown    Readiness = "unknown"    // It is out of touch, or a later release reports a state that this one lacks.
)

// worstReadinessFirst orders the values that a director sends.
var worstReadinessFirst = []Readiness{ReadinessIneligible, ReadinessYielded, ReadinessStarting, ReadinessReady}

// A Takeover says whether a peer could take over the VIPs that it has in common with this director. It is zero if
// they have none in common, and need none.
type Takeover struct {
	// Readiness is the worst among the vrrps of those VIPs, and Reason says why it has yielded or is ineligible.
	Readiness Readiness `json:"readiness"`
	Reason    string    `json:"reason,omitempty"`

	// Tracked has the states of the checks that those vrrps track, as in "nginx up". It is only for displays.
	Tracked string `json:"tracked,omitempty"`

	// IsMaster is true if the peer holds all of those VIPs already.
	IsMaster bool `json:"master,omitempty"`

	// IsIncomplete is true if it would not serve all virtual servers of this director; see [Status.Differences].
	IsIncomplete bool `json:"incomplete,omitempty"`
}

// ReportRouters tells the peers about the vrrps of this director. The group keeps the slice, which must not be nil.
func (g *Group) ReportRouters(routers []Router) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !reflect.DeepEqual(routers, g.routers) {
		g.routers = routers
		g.spreadToPeers()
	}
}

// spreadToPeers has the state of this director sent soon, if it has peers.
func (g *Group) spreadToPeers() {
	if g.pair != nil && g.pair.node != nil {
		g.pair.node.Spread()
	}
}

// takeoverBy never returns an outdated answer: a peer that is out of touch may have changed in any way.
func (p *pair) takeoverBy(n *neighbour, differences []Difference) Takeover {
	ours := realRouters(p.g.routers)
	switch {
	case len(ours) == 0:
		return Takeover{}
	case !n.isInTouch(), n.failover == nil:
		return Takeover{Readiness: ReadinessUnknown}
	case n.failover.Routers == nil:
		return Takeover{Readiness: ReadinessStarting}
	}
	var common []Router
	for _, theirs := range n.failover.Routers {
		if _, isCommon := routerWithAny(ours, theirs.VIPs); isCommon {
			common = append(common, theirs)
		}
	}
	isIncomplete := slices.ContainsFunc(differences, Difference.LosesClients)
	if common == nil && isIncomplete {
		return Takeover{Readiness: ReadinessIneligible, Reason: "it has no vrrp for these VIPs", IsIncomplete: true}
	}
	if common == nil {
		return Takeover{}
	}
	t := worstOf(common)
	t.IsIncomplete = isIncomplete
	return t
}

// routerWithAny returns the first router that has one of some VIPs.
func routerWithAny(routers []Router, vips []string) (_ Router, found bool) {
	for _, r := range routers {
		if slices.ContainsFunc(vips, func(vip string) bool { return slices.Contains(r.VIPs, vip) }) {
			return r, true
		}
	}
	return Router{}, false
}

// worstOf sums up at least one router. A readiness that only a later release knows makes the result unknown.
func worstOf(routers []Router) Takeover {
	rank := func(r Router) int { return slices.Index(worstReadinessFirst, r.Readiness) }
	worst := slices.MinFunc(routers, func(a, b Router) int { return rank(a) - rank(b) })
	if rank(worst) < 0 {
		return Takeover{Readiness: ReadinessUnknown}
	}
	isBackup := func(r Router) bool { return !r.IsMaster }
	var tracked []string
	for _, r := range routers {
		if r.Tracked != "" && !slices.Contains(tracked, r.Tracked) {
			tracked = append(tracked, r.Tracked)
		}
	}
	return Takeover{
		Readiness: worst.Readiness,
		Reason:    textfmt.OneLine(worst.Reason),
		Tracked:   textfmt.OneLine(strings.Join(tracked, ", ")),
		IsMaster:  !slices.ContainsFunc(routers, isBackup),
	}
}
