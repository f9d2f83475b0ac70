package doctor

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"luavs/engine/status"
	"luavs/ipvs"
)

// A need is a VIP, the route to a server, or the rule for a firewall mark. The finding that reports its absence names it.
type need struct {
	finding Name
	subject string
}

func needOfVIP(vip netip.Addr) need       { return need{VIPMissing, vip.String()} }
func needOfMark(key ipvs.ServiceKey) need { return need{MarkNotSet, key.String()} }
func needOfRoute(server netip.Addr) need  { return need{NoRouteToServer, server.String()} }

// A Past is what a daemon has seen work.
type Past map[need]status.Precedent

// PastOf is the inverse of [Past.Precedents].
func PastOf(precedents []status.Precedent) Past {
	past := make(Past, len(precedents))
	for _, p := range precedents {
		past[need{p.Finding, p.Subject}] = p
	}
	return past
}

// Precedents returns a sorted copy.
func (past Past) Precedents() []status.Precedent {
	return slices.SortedFunc(maps.Values(past), func(a, b status.Precedent) int {
		return cmp.Or(cmp.Compare(a.Finding, b.Finding), cmp.Compare(a.Subject, b.Subject))
	})
}

// confidenceOf returns what the past says about a VIP, route or rule that is missing now.
func (past Past) confidenceOf(n need) Confidence {
	p, isKnown := past[n]
	return confidenceIf(isKnown && !p.Needless, Lost)
}
