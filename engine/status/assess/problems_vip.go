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
	"luavs/engine/status/phrase"
)

// A VIP has a problem if this director or its peer could not take it over, if its holder cannot serve it, or if nobody
// holds it.

// vipProblems returns what is wrong with a vrrp or an announce. A yield that has worked is no problem.
func vipProblems(s vrrp.Status) (all []problem.Problem) {
	add := func(name problem.Name, evidence, part string) {
		p := problem.New(name, evidence).About(part)
		p.VIP = s.String()
		p.VIPName = s.Name
		if name == problem.VIPUnfit && failedService(s) != "" {
			p.Advice = "Check that another director holds the VIPs, and repair what the tracked check tests."
		}
		all = append(all, p)
	}
	switch {
	case s.Unfit != "" && s.State == vrrp.Master:
		add(problem.VIPUnfit, "this director is ineligible, but no other has taken over: "+s.Unfit, "")
	case s.Unfit != "" && s.Yield.Since.IsZero():
		add(problem.VIPUnfit, "this director is ineligible: "+s.Unfit, "")
	}
	for _, t := range s.Tracked {
		if failure := t.Failure(); failure != "" && failure != s.Unfit {
			add(problem.TrackFailed, failure, t.Name)
		}
	}
	for _, text := range s.Problems {
		add(problem.VIPFault, text, text)
	}
	if s.MasterNotRepeated {
		add(problem.MasterNotRepeated,
			"this director keeps becoming ineligible, so LuaVS withholds the repeat of master; what an unfit handler has stopped is still stopped", "")
	}
	if s.LostPeer.IsValid() {
		add(problem.PeerGone, fmt.Sprintf("lost contact with %v; that director is gone, so there is no backup now", s.LostPeer), "")
	}
	for _, peer := range s.Missing {
		if peer != s.LostPeer {
			add(problem.PeerGone, fmt.Sprintf("lost contact with %v, which did not shut down cleanly", peer), peer.String())
			all[len(all)-1].Effect = "has lost one of its directors"
		}
	}
	return all
}

// failedService returns the failure of the first tracked check without a weight, or "". A check with a weight may be a
// mere preference.
func failedService(vip vrrp.Status) string {
	for _, t := range vip.Tracked {
		hasWeight := t.Weight != 0 || t.WeightAdvised
		if !hasWeight && t.Failure() != "" {
			return t.Failure()
		}
	}
	return ""
}

// floatingProblems is [vipProblems] for a director whose clients use the tracked service itself.
func floatingProblems(vip vrrp.Status, shared *cluster.Status) []problem.Problem {
	hasHandedOver := vip.State == vrrp.Backup && !vip.Yield.Since.IsZero() && !vip.LeftToStopped
	if hasHandedOver {
		// Like a drained server, the service may be stopped on purpose.
		vip.Tracked = nil
	}
	all := vipProblems(vip)
	failure := failedService(vip)
	isLastDirector := vip.State == vrrp.Master || vip.LeftToStopped
	if !isLastDirector || failure == "" {
		return all
	}
	holds := phrase.HoldsText(phrase.AddressesOf([]vrrp.Status{vip}))
	p := problem.New(problem.VIPUnserved, failure+"; this director still "+holds+", because no other has taken over")
	p.VIP, p.VIPName = vip.String(), vip.Name
	yielded := yieldedPeer(shared)
	switch {
	case vip.LeftToStopped:
		p.Evidence = failure + "; LuaVS has stopped on the host that " + holds + ", so nothing checks the service there"
		p.Advice = "Start LuaVS on that host, and repair the tracked service here."
	case yielded != "":
		p.Advice = fmt.Sprintf(adviceAfterYield, yielded, vip.Name)
	}
	return append(all, p)
}

const adviceAfterYield = "Repair the tracked service here. " +
	"%s has yielded, and takes the VIPs only if its service works and you run luavs resume %s there."

// yieldedPeer returns the name of a peer that has yielded, or "".
func yieldedPeer(shared *cluster.Status) string {
	if shared == nil {
		return ""
	}
	for _, peer := range shared.Peers {
		if peer.Takeover.Readiness == cluster.ReadinessYielded {
			return peer.Name
		}
	}
	return ""
}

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
