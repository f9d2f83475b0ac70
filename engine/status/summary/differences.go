package summary

import (
	"fmt"
	"slices"

	"luavs/engine/ha/cluster"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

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
		lines = append(lines, fmt.Sprintf("HINT %s: %s; %s", problem.PeerDiffers, assess.DifferenceText(s.Share, d), consequenceOf(d)))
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
			texts = append(texts, assess.DifferenceText(s, d))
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
			texts = append(texts, assess.DifferenceText(s, d))
		}
	}
	return texts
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
