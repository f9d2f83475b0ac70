package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"
)

// A Peer is another director with which this one shares without etcd. Its name is empty until it was heard.
type Peer struct {
	Address netip.AddrPort `json:"address"`
	Name    string         `json:"name,omitempty"`
	Version string         `json:"version,omitempty"`
	State   PeerState      `json:"state"`
	Problem string         `json:"problem,omitempty"`

	Takeover Takeover `json:"takeover,omitzero"`

	// Stopped is when it shut down cleanly. It is zero if it has been heard since.
	Stopped time.Time `json:"-"`

	// Heard is when this director last got its state. It is zero if it never has.
	Heard time.Time `json:"-"`
}

// A PeerState says whether commands reach a peer.
type PeerState string

// The states of a peer.
const (
	PeerAgrees      PeerState = "agrees"      // It has all commands and values of this director.
	PeerBehind      PeerState = "behind"      // It has yet to confirm the last changes.
	PeerStopped     PeerState = "stopped"     // Its daemon has shut down cleanly.
	PeerUnreachable PeerState = "unreachable" // It has crashed or is cut off, or does not share.
	PeerRejects     PeerState = "rejects"     // It has another secret, or does not list this director.
)

func (p *pair) status() *Status {
	g := p.g
	s := &Status{Name: g.Name, Directors: []Director{}, Writes: g.writes, Problems: p.problems()}
	for i := range g.buckets {
		s.Targets += len(g.buckets[i].targets)
	}
	s.Checked = s.Targets
	if p.node != nil {
		s.Listen = p.node.Addr()
		s.Directors = append(s.Directors, Director{Name: g.Name, Version: g.Version})
	}
	for _, n := range p.neighbours {
		differences := append(g.gaps.differences(n.addr), n.variations...)
		s.Differences = append(s.Differences, differences...)
		s.Peers = append(s.Peers, p.peerStatus(n, differences))
		s.VIPReports = append(s.VIPReports, n.vipReport())
		s.PeerVIPs = append(s.PeerVIPs, slices.Sorted(maps.Keys(n.vips))...)
		if n.isInTouch() {
			s.Directors = append(s.Directors, Director{Name: n.name, Version: n.release})
		}
	}
	slices.SortFunc(s.Directors, func(a, b Director) int { return cmp.Compare(a.Name, b.Name) })
	return s
}

func (p *pair) peerStatus(n *neighbour, differences []Difference) Peer {
	isAllCommitted := len(p.g.Overrides.unsent) == 0 && len(p.g.Values.unsent) == 0
	hasAll := isAllCommitted && n.seen.HasAll(p.g.clock.seenOverrides)
	state := n.reach()
	if state == PeerAgrees && !hasAll {
		state = PeerBehind
	}
	return Peer{
		Address: n.addr,
		Name:    n.name,
		Version: n.release,
		State:   state,
		Problem: n.problem(),
		Stopped: n.stoppedAt,
		Heard:   n.heardAt,

		Takeover: p.takeoverBy(n, differences),
	}
}

// problems returns those that are not in the status of a peer.
func (p *pair) problems() []string {
	var all []string
	if p.g.failure != "" {
		all = append(all, "this director cannot listen for its peers: "+p.g.failure)
	}
	for _, n := range p.neighbours {
		if n.isInTouch() && n.bulkErr != nil {
			all = append(all, n.title()+" gets commands, but no stored values: "+failureText(n.bulkErr))
		}
		if n.name == p.g.Name {
			all = append(all, fmt.Sprintf("%v is also called %s; give each director its own name with --director",
				n.addr, n.name))
		}
	}
	return all
}
