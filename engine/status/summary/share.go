package summary

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// These texts say what share knows of the other directors: whether they are in sync, whether they could take over, and what
// clients would lose if they did.

// ShareText returns a line such as "share: lb1 runs 9 of 9 checks; 2 directors: lb1, lb2", or "" for nil.
func ShareText(s *cluster.Status) string {
	if s == nil {
		return ""
	}
	if len(s.Peers) > 0 {
		return peersText(s)
	}
	var names []string
	for _, d := range s.Directors {
		names = append(names, d.Name)
	}
	text := fmt.Sprintf("share: %s runs %d of %s", s.Name, s.Checked, textfmt.Count(s.Targets, "check"))
	if s.Undecided > 0 {
		text += fmt.Sprintf(" and decides %d without a vote", s.Undecided)
	}
	if names != nil {
		text += fmt.Sprintf("; %s: %s", textfmt.Count(len(names), "director"), strings.Join(names, ", "))
	}
	return text
}

var peerStateTexts = map[cluster.PeerState]string{
	cluster.PeerAgrees:      "is in sync",
	cluster.PeerBehind:      "is catching up",
	cluster.PeerStopped:     "has stopped",
	cluster.PeerUnreachable: "is unreachable",
	cluster.PeerRejects:     "rejects this director",
}

// peersText returns a line such as "share: this is lb1; its peer lb2 at 10.0.0.3 is in sync".
func peersText(s *cluster.Status) string {
	text := "share: this is " + s.Name
	for _, p := range s.Peers {
		text += fmt.Sprintf("; its peer %s %s", phrase.PeerTitle(p), cmp.Or(peerStateTexts[p.State], string(p.State)))
	}
	return text
}

// simulatedReason is why a director whose vrrp is simulated can never take over.
const simulatedReason = "it runs without --dataplane kernel or --proxy-vips"

// Routers returns what a director tells its peers about its vrrps. It is never nil.
func Routers(vips []vrrp.Status) []cluster.Router {
	routers := []cluster.Router{}
	for _, vip := range vips {
		if vip.ID == 0 {
			continue // Nobody takes over an announce.
		}
		readiness, reason := readinessOf(vip)
		routers = append(routers, cluster.Router{
			ID:          vip.ID,
			VIPs:        assess.ReportKeys(vip),
			IsMaster:    vip.State == vrrp.Master && !vip.Simulated,
			IsSimulated: vip.Simulated,
			Readiness:   readiness,
			Reason:      textfmt.OneLine(reason),
			Tracked:     trackedText(vip),
		})
	}
	return routers
}

func readinessOf(vip vrrp.Status) (_ cluster.Readiness, reason string) {
	switch {
	case vip.Simulated:
		return cluster.ReadinessIneligible, simulatedReason
	case !vip.Yield.Since.IsZero():
		return cluster.ReadinessYielded, vip.Yield.Why
	case vip.Unfit != "":
		return cluster.ReadinessIneligible, vip.Unfit
	case vip.Offline:
		return cluster.ReadinessIneligible, vip.Reason
	case !vip.Fit:
		return cluster.ReadinessStarting, ""
	}
	return cluster.ReadinessReady, ""
}

// ReadinessText returns a line such as "failover: lb2 is ready to take over". It is "" without a peer that has a VIP
// in common with this director.
func ReadinessText(s *cluster.Status) string {
	if s == nil {
		return ""
	}
	var parts []string
	for _, peer := range s.Peers {
		text, _ := peerReadiness(peer)
		if text != "" {
			parts = append(parts, phrase.PeerName(peer)+" "+text)
		}
	}
	if parts == nil {
		return ""
	}
	return "failover: " + strings.Join(parts, "; ")
}

// peerReadiness returns a phrase that follows the name of a peer, such as "is ready to take over", or "" if the peer
// has no VIP in common with this director. The condition is only for the colour of the phrase, and is empty if
// nothing is known.
func peerReadiness(peer cluster.Peer) (string, assess.Condition) {
	t := peer.Takeover
	obstacle, condition := obstacleIn(t)
	switch {
	case t == cluster.Takeover{}:
		return "", ""
	case t.Readiness == cluster.ReadinessUnknown:
		return unknownReadiness(peer.State)
	case t.IsMaster && obstacle != "":
		return "holds the VIPs, but " + obstacle, condition
	case t.IsMaster && t.IsIncomplete:
		return "holds the VIPs, but does not serve everything", assess.Warn
	case t.IsMaster:
		return "holds the VIPs", assess.Well
	case obstacle != "":
		return "is not ready to take over: it " + obstacle, condition
	case t.IsIncomplete:
		return "is eligible, but would not serve everything", assess.Warn
	}
	return "is ready to take over", assess.Well
}

// obstacleIn returns a phrase such as "is ineligible (no server is up)", or "".
func obstacleIn(t cluster.Takeover) (string, assess.Condition) {
	switch t.Readiness {
	case cluster.ReadinessStarting:
		return "is " + starting, ""
	case cluster.ReadinessYielded:
		return "has yielded" + phrase.InParentheses(t.Reason), assess.Hand
	case cluster.ReadinessIneligible:
		return "is ineligible" + phrase.InParentheses(t.Reason), assess.Warn
	}
	return "", assess.Well
}

func unknownReadiness(state cluster.PeerState) (string, assess.Condition) {
	switch state {
	case cluster.PeerAgrees, cluster.PeerBehind:
		return "is not compared, because it runs another release", ""
	case cluster.PeerStopped:
		return "is not ready to take over: it has stopped", assess.Warn
	}
	return "may not be ready to take over: it " + peerStateTexts[state], assess.Warn
}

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
