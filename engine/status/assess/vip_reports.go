package assess

import (
	"fmt"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/leadership"
	"luavs/engine/ha/vrrp"
	"luavs/ipvs"
)

// VIPStates returns what a director tells the others about its VIPs. It is never nil.
func VIPStates(vips []vrrp.Status) map[string]cluster.VIPState {
	states := map[string]cluster.VIPState{}
	for _, vip := range vips {
		state := cluster.VIPUnknown
		if vip.State == vrrp.Master {
			state = cluster.VIPHeld
		} else if vip.NoMaster || vip.Offline {
			state = cluster.VIPVacant
		}
		for _, key := range ReportKeys(vip) {
			states[key] = state
		}
	}
	return states
}

// ReportKeysOf returns the [ReportKeys] of the vrrps that list the address of a virtual server. No other vrrp proves that
// its backup gets none of those clients.
func ReportKeysOf(vips []vrrp.Status, service string) (keys []string) {
	// An invalid text gives the zero key, whose address no vrrp lists.
	key, _ := ipvs.ParseServiceKey(service)
	for _, vip := range leadership.VRRPsOf(vips, key.Addr.Addr()) {
		if vip.Has(key.Addr.Addr()) {
			keys = append(keys, ReportKeys(vip)...)
		}
	}
	return keys
}

// ReportKeys returns what identifies the VIPs of a vrrp among directors, whose names for it and for its interface may
// differ. Link-local addresses do not, because every network can have the same.
func ReportKeys(vip vrrp.Status) (keys []string) {
	for _, a := range vip.Addresses {
		if addr := a.Prefix.Addr(); !addr.IsLinkLocalUnicast() {
			keys = append(keys, addr.String())
		}
	}
	if len(keys) == 0 {
		return []string{fmt.Sprint("id ", vip.ID)}
	}
	return keys
}

// peerAnswers sums up what the other directors say about one vrrp.
type peerAnswers struct {
	// isHeld is true if a director is in touch, and says that it holds the VIPs.
	isHeld bool

	// isVacant is true if each other director of the vrrp says so, had stopped before this one went offline or has left
	// etcd in a crash, and there is at least one.
	isVacant bool

	// reachesCandidate is true if a director is in touch, and does not say that the VIPs are vacant.
	reachesCandidate bool
}

// askPeers lets "vacant" stand when contact with its author is lost, because a second fault must not resolve an outage.
func askPeers(vip vrrp.Status, clusterStatus *cluster.Status) (answers peerAnswers) {
	isConfirmed, isDoubted := len(clusterStatus.Missing) > 0, false
	for _, report := range clusterStatus.VIPReports {
		state, isInvolved := stateIn(report, vip)
		if state == cluster.VIPVacant || hadStoppedBeforeFault(report, vip) {
			isConfirmed = true
			continue
		}
		isDoubted = isDoubted || isInvolved
		answers.reachesCandidate = answers.reachesCandidate || report.IsCurrent
		if report.IsCurrent && state == cluster.VIPHeld {
			answers.isHeld = true
		}
	}
	answers.isVacant = isConfirmed && !isDoubted
	return answers
}

// hadStoppedBeforeFault reports whether another director was already stopped when this one lost the VIPs or started.
// One that stopped later may have taken over and still serve, because a master without a successor keeps its VIPs.
func hadStoppedBeforeFault(report cluster.VIPReport, vip vrrp.Status) bool {
	return vip.Offline && !report.StoppedAt.IsZero() && report.StoppedAt.Before(vip.Since)
}

// stateIn returns what a director says about a vrrp. It is involved unless it is known not to declare that vrrp.
func stateIn(report cluster.VIPReport, vip vrrp.Status) (_ cluster.VIPState, isInvolved bool) {
	for _, key := range ReportKeys(vip) {
		if state, isDeclared := report.States[key]; isDeclared {
			return state, true
		}
	}
	return cluster.VIPUnknown, report.States == nil || !report.IsCurrent
}
