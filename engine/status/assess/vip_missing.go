package assess

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

// unconfirmedVIPs returns a warning for each VIP that the diagnosis suspects to be missing. It has another name than
// the finding, so that a loss which becomes certain opens an alert of its own.
func unconfirmedVIPs(findings []status.Finding) (all []problem.Problem) {
	for _, f := range findings {
		if f.Suspected {
			evidence := fmt.Sprintf("%s (%s)", f.Evidence, history.List(f.Services, len(f.Services)))
			p := problem.New(problem.VIPUnconfirmed, evidence).About(f.Evidence)
			p.Services = f.Services
			all = append(all, p)
		}
	}
	return all
}

// vacancyProblems returns a problem if no director holds the VIPs of a vrrp, or none that this director can hear.
func vacancyProblems(vip vrrp.Status, clusterStatus *cluster.Status) []problem.Problem {
	if !vip.NoMaster && !vip.Offline {
		return nil
	}
	clusterStatus = cmp.Or(clusterStatus, &cluster.Status{})
	answers := askPeers(vip, clusterStatus)
	if vip.Offline && !answers.isVacant {
		// The director has no evidence of its own, and vip-unfit reports its fault.
		return nil
	}

	var addresses []string
	for _, a := range vip.Addresses {
		addresses = append(addresses, a.Prefix.Addr().String())
	}
	held := cmp.Or(history.List(addresses, len(addresses)), "the role of master")
	obstacle := ", and this one cannot take over: " + cmp.Or(vip.Unfit, vip.Reason)

	p := problem.New(problem.NoMaster, "no director holds "+held+obstacle)
	if mayBeCutOff(vip, clusterStatus, answers) {
		p = problem.New(problem.VIPUnconfirmed, "no director within reach holds "+held+obstacle)
		p.Effect = "may have no master"
		p.Advice = "Check the other director at once. If it is master, repair the network between the two."
	}
	p.VIP = vip.String()
	p.VIPName = vip.Name
	return []problem.Problem{p}
}

// mayBeCutOff reports whether a master may be serving where this director does not hear it.
func mayBeCutOff(vip vrrp.Status, cluster *cluster.Status, answers peerAnswers) bool {
	runsUnheard := vip.LostPeer.IsValid() && answers.reachesCandidate
	switch {
	case answers.isVacant:
		return false
	case answers.isHeld, runsUnheard:
		return true
	}
	return vip.SilentMaster.IsValid() && !confirmsCrash(cluster, vip.SilentMaster)
}

// confirmsCrash reports whether share has lost a director too. On one network, the death of a master looks the same as
// a cut cable, so that counts only through etcd, or at another address.
func confirmsCrash(clusterStatus *cluster.Status, silentMaster netip.Addr) bool {
	isLostElsewhere := func(peer cluster.Peer) bool {
		return peer.State == cluster.PeerUnreachable && peer.Address.Addr() != silentMaster
	}
	return len(clusterStatus.Missing) > 0 || slices.ContainsFunc(clusterStatus.Peers, isLostElsewhere)
}
