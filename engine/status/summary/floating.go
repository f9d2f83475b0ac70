package summary

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// This file describes a director without virtual servers, whose VIPs follow a local service; see
// [status.Status.OnlyVIPs].

const (
	maxTracked = 3 // checks of one vrrp that the line of a director names
	maxHolders = 3 // that a headline names
)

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
	return textfmt.OneLine(textfmt.ShortList(append(failed, others...), maxTracked, ", "))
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
	texts := []string{strings.Join(phrase.Distinct(own), ", ")}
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
func holdersText(s status.Status, peers model.PeerNames) string {
	var holders []string
	held := map[string][]netip.Addr{}
	for _, vip := range s.VIPs {
		holder := holderOf(vip, s, peers)
		holders = append(holders, holder)
		held[holder] = append(held[holder], phrase.AddressesOf([]vrrp.Status{vip})...)
	}
	var texts []string
	for _, holder := range phrase.Distinct(holders) {
		texts = append(texts, holder+" "+phrase.AddressesText(held[holder]))
	}
	return textfmt.ShortList(texts, maxHolders, "; ")
}

// holderOf returns the words before the addresses of a vrrp or an announce, such as "web1 holds".
func holderOf(vip vrrp.Status, s status.Status, peers model.PeerNames) string {
	switch {
	case vip.Simulated:
		return ownName(s) + " only simulates"
	case vip.State == vrrp.Master:
		return ownName(s) + " holds"
	case vip.Master.IsValid():
		return peers.In(vip.Master.String()) + " holds"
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
