package assess

import (
	"fmt"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/engine/status/phrase"
)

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
