package summary

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"luavs/checks"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/internal/textfmt"
)

// This file describes a director without virtual servers, whose VIPs follow a local service; see
// [status.Status.OnlyVIPs].

const (
	maxTracked = 3 // checks of one vrrp that the line of a director names
	maxHolders = 3 // that a headline names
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
	holds := holdsText(addressesOf([]vrrp.Status{vip}))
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

// trackedText returns a text such as "nginx up". It omits a failure that is already the reason for being ineligible, and
// begins with the other failures, so that a long list does not hide them.
func trackedText(vip vrrp.Status) string {
	var failed, others []string
	for _, t := range vip.Tracked {
		text := fmt.Sprintf("%s %v", t.Name, t.State)
		switch {
		case t.Failure() == "":
			others = append(others, text)
		case t.Failure() != vip.Unfit:
			failed = append(failed, text)
		}
	}
	return checks.OneLine(textfmt.ShortList(append(failed, others...), maxTracked, ", "))
}

// addTracked adds the states of the tracked checks to the lines of this director and its peers.
func addTracked(lines []DirectorLine, s status.Status) {
	var own []string
	for _, vip := range s.VIPs {
		text := trackedText(vip)
		if text != "" {
			own = append(own, text)
		}
	}
	texts := []string{strings.Join(distinct(own), ", ")}
	if s.Share != nil {
		for _, peer := range s.Share.Peers {
			texts = append(texts, peer.Takeover.Tracked)
		}
	}
	for i, text := range texts {
		if text != "" {
			lines[i].Note += "; " + text
		}
	}
}

// holdersText says which director holds each VIP, as in "web1 holds 10.0.0.1".
func holdersText(s status.Status) string {
	var holders []string
	held := map[string][]netip.Addr{}
	for _, vip := range s.VIPs {
		holder := holderOf(vip, s)
		holders = append(holders, holder)
		held[holder] = append(held[holder], addressesOf([]vrrp.Status{vip})...)
	}
	var texts []string
	for _, holder := range distinct(holders) {
		texts = append(texts, holder+" "+addressesText(held[holder]))
	}
	return textfmt.ShortList(texts, maxHolders, "; ")
}

// holderOf returns the words before the addresses of a vrrp or an announce, such as "web1 holds".
func holderOf(vip vrrp.Status, s status.Status) string {
	switch {
	case vip.Simulated:
		return ownName(s) + " only simulates"
	case vip.State == vrrp.Master:
		return ownName(s) + " holds"
	case vip.Master.IsValid():
		return PeerNamesOf(s).In(vip.Master.String()) + " holds"
	case vip.ID == 0:
		return ownName(s) + " does not hold"
	}
	return ownName(s) + " knows no master for"
}

// towards returns a vrrp of several directors as it would be in a pair with one of them.
func towards(peer netip.Addr, vip vrrp.Status) vrrp.Status {
	if vip.Master != peer {
		vip.Master = netip.Addr{}
	}
	if vip.Peer != peer {
		vip.Peer = netip.Addr{}
	}
	vip.LostPeer = netip.Addr{}
	if slices.Contains(vip.Missing, peer) {
		vip.LostPeer = peer
	}
	return vip
}
