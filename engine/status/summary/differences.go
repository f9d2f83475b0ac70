package summary

import (
	"fmt"
	"slices"
	"strings"

	"luavs/engine/ha/cluster"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/internal/textfmt"
)

// maxDifferingNames is how many virtual servers the text of a difference names.
const maxDifferingNames = 5

// FailoverHints returns a line for each difference between this director and its peers that is not a problem.
func FailoverHints(s status.Status) (lines []string) {
	if s.Share == nil {
		return nil
	}
	isSilenced := slices.Contains(s.Silenced, status.FindingName(problem.PeerDiffers))
	for _, d := range s.Share.Differences {
		// The differences of a virtual server are silenced there.
		isHidden := isSilenced && len(d.Services) == 0
		if d.IsOverdue || isHidden {
			continue
		}
		lines = append(lines, fmt.Sprintf("HINT %s: %s; %s", problem.PeerDiffers, differenceText(s.Share, d), consequenceOf(d)))
	}
	return lines
}

// FailoverLosses returns a text such as "lb2 lacks db" for each reason why a peer would not serve some clients.
func FailoverLosses(s *cluster.Status) (texts []string) {
	if s == nil {
		return nil
	}
	for _, d := range s.Differences {
		if d.LosesClients() {
			texts = append(texts, differenceText(s, d))
		}
	}
	return texts
}

// ownLosses returns a text for each reason why this director would not serve some clients that its peer serves.
func ownLosses(s *cluster.Status) (texts []string) {
	if s == nil {
		return nil
	}
	for _, d := range s.Differences {
		seenByPeer := d
		seenByPeer.IsHere = !d.IsHere
		if seenByPeer.LosesClients() {
			texts = append(texts, differenceText(s, d))
		}
	}
	return texts
}

// overdueDifferences returns at most one problem. It has no subject, so that it has the same key on all directors.
func overdueDifferences(s *cluster.Status) []problem.Problem {
	if s == nil {
		return nil
	}
	var texts, services []string
	for _, d := range s.Differences {
		if d.IsOverdue {
			texts = append(texts, differenceText(s, d))
			services = append(services, d.Services...)
		}
	}
	if texts == nil {
		return nil
	}
	p := problem.New(problem.PeerDiffers, strings.Join(texts, "; "))
	p.Services = distinct(services)
	return []problem.Problem{p}
}

func differenceText(s *cluster.Status, d cluster.Difference) string {
	peer := d.Peer.String()
	if i := slices.IndexFunc(s.Peers, func(p cluster.Peer) bool { return p.Address == d.Peer }); i >= 0 {
		peer = peerName(s.Peers[i])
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
		return who + " cannot serve " + services + inParentheses(d.Obstacle)
	case cluster.DiffersInServers:
		return who + " lists other servers for " + services
	case cluster.DiffersInID:
		return fmt.Sprintf("%s has the id %d for %s, and this director has %d", who, d.PeerID, d.VIP, d.ID)
	case cluster.DiffersInNotifier:
		return who + " has no notifier"
	}
	return fmt.Sprintf("%s differs (%s) in %s", who, d.Kind, services)
}

func consequenceOf(d cluster.Difference) string {
	switch d.Kind {
	case cluster.DiffersInServers:
		return "a failover changes where those clients go"
	case cluster.DiffersInID:
		return "both become master until the vrrp has the same id on both"
	case cluster.DiffersInNotifier:
		return "nobody is notified while it runs alone"
	}
	return "those clients are not served while it is master"
}
