package status

import (
	"iter"
	"net/netip"

	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A ServerOutline is a server of a plain virtual server. That is one without any problem, whose rotation has exactly
// its servers, all of which pass their checks. Most virtual servers of a large site are plain, and the outlines of their
// servers are enough to count them.
type ServerOutline struct {
	Name   string
	Addr   netip.AddrPort
	Active uint32
}

// CountActive takes the active connections of servers from the entry of their virtual server, which may be nil.
func CountActive(servers []ServerOutline, entry *ipvs.Entry) {
	for i, srv := range servers {
		if d := plan.DestinationAt(entry, srv.Addr); d != nil {
			servers[i].Active = d.Active
		}
	}
}

// An OutlineTest reports whether a reader can do with the outline of a plain virtual server. The reading has only what
// a row of a display shows. The test runs in the loop of the policy, so it must be quick.
type OutlineTest func(*Reading) bool

// Outlining returns a stream whose services may have [ServiceStatus.Outline] if they pass a test.
func (s Stream) Outlining(suffices OutlineTest) Stream {
	return Stream{s.Status, func(policy string, _ OutlineTest) iter.Seq2[ServiceStatus, error] {
		return s.Services(policy, suffices)
	}}
}
