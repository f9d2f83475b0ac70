package notify

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// inhibitGrace is how long a problem stays inhibited after its cause has ended. The directors of a pair do not notice a
// recovery at the same moment.
const inhibitGrace = 30 * time.Second

// inhibited has the problems that are suppressed because the notifier reports their cause, each with the last time at
// which that cause was present.
type inhibited map[problem.Key]time.Time

// withoutConsequences returns a list in which two kinds of problem are undecided: that this director is ineligible in
// an outage that leaves no director eligible, and that commands do not reach a director that is gone.
func (n *Notifier) withoutConsequences(list *model.ProblemList) *model.ProblemList {
	if n.env.VIPs == nil {
		return list
	}
	if n.inhibited == nil {
		n.inhibited = inhibited{}
	}
	for _, vip := range n.env.VIPs() {
		if isUnfitEverywhere(vip) && n.coversOutage(list, vip) {
			n.inhibited[problem.Key{Name: problem.VIPUnfit, Owner: vip.String()}] = time.Now()
			n.retractUnfitNote(vip.String())
		}
		if n.coverage.wants(problem.New(problem.PeerGone, "")) {
			n.inhibited.addMissingPeers(vip, list)
		}
	}
	maps.DeleteFunc(n.inhibited, func(_ problem.Key, last time.Time) bool { return time.Since(last) > inhibitGrace })

	undecided := map[problem.Key]bool{}
	for _, p := range list.Open {
		if _, isInhibited := n.inhibited[p.Key()]; isInhibited {
			undecided[p.Key()] = true
		}
	}
	return withUndecided(list, undecided)
}

// isUnfitEverywhere reports whether a vrrp has several directors, and none is eligible. If one were, it would relieve
// an ineligible master.
func isUnfitEverywhere(vip vrrp.Status) bool {
	masterIsUnfit := vip.State == vrrp.Master || vip.MasterIsUnfit
	return vip.Unfit != "" && masterIsUnfit && vip.Peer.IsValid()
}

func (n *Notifier) coversOutage(list *model.ProblemList, vip vrrp.Status) bool {
	isAffected := func(p problem.Problem) bool {
		isUnserved := p.Name == problem.VIPUnserved && p.VIP == vip.String()
		return p.Name == problem.ServiceAffected || isUnserved
	}
	return slices.ContainsFunc(n.coverage.covered(list.Open, n.env.Policy, list.Notified), isAffected)
}

// addMissingPeers inhibits the problem of an unreachable peer if VRRP has lost that director too. Peers may have other
// addresses for share than for VRRP, so all such problems are inhibited once VRRP hears no other director.
func (in inhibited) addMissingPeers(vip vrrp.Status, list *model.ProblemList) {
	for _, p := range list.Open {
		if p.Name != problem.PeerUnreachable {
			continue
		}
		// Without the address of a peer, the problem is that this director cannot listen.
		peer, err := netip.ParseAddrPort(p.Part)
		isGone := vip.LostPeer.IsValid() || slices.Contains(vip.Missing, peer.Addr())
		if err == nil && isGone {
			in[p.Key()] = time.Now()
		}
	}
}
