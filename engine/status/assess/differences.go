package assess

import (
	"fmt"
	"slices"
	"strings"

	"luavs/engine/ha/cluster"
	"luavs/engine/model/problem"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// maxDifferingNames is how many virtual servers the text of a difference names.
const maxDifferingNames = 5

// overdueDifferences returns at most one problem. It has no subject, so that it has the same key on all directors.
func overdueDifferences(s *cluster.Status) []problem.Problem {
	if s == nil {
		return nil
	}
	var texts, services []string
	for _, d := range s.Differences {
		if d.IsOverdue {
			texts = append(texts, DifferenceText(s, d))
			services = append(services, d.Services...)
		}
	}
	if texts == nil {
		return nil
	}
	p := problem.New(problem.PeerDiffers, strings.Join(texts, "; "))
	p.Services = phrase.Distinct(services)
	return []problem.Problem{p}
}

// DifferenceText says in what a peer differs from this director.
func DifferenceText(s *cluster.Status, d cluster.Difference) string {
	peer := d.Peer.String()
	if i := slices.IndexFunc(s.Peers, func(p cluster.Peer) bool { return p.Address == d.Peer }); i >= 0 {
		peer = phrase.PeerName(s.Peers[i])
	}
	who := peer
	if d.IsHere {
		who = "unlike " + peer + ", this director"
	}
	services := textfmt.ShortList(d.Services, maxDifferingNames, ", ")
	switch d.Kind {
	case cluster.DiffersInService:
		return who + " lacks " + services
	case cluster.DiffersInVIP:
		return who + " lacks the VIP of " + services
	case cluster.DiffersInAbility:
		return who + " cannot serve " + services + phrase.InParentheses(d.Obstacle)
	case cluster.DiffersInServers:
		return who + " lists other servers for " + services
	case cluster.DiffersInID:
		return fmt.Sprintf("%s has the id %d for %s, and this director has %d", who, d.PeerID, d.VIP, d.ID)
	case cluster.DiffersInNotifier:
		return who + " has no notifier"
	}
	return fmt.Sprintf("%s differs (%s) in %s", who, d.Kind, services)
}
