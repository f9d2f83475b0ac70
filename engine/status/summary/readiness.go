package summary

import (
	"strings"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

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
