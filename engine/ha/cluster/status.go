package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"luavs/internal/textfmt"
)

// Status is the state of a group. Fields are added to its JSON form, never renamed.
type Status struct {
	// Name is that of this director.
	Name string `json:"name"`

	// Directors are sorted by name. There are none while this one is alone.
	Directors []Director `json:"directors"`

	// Of all Targets, this director checks some, and decides some for itself because the votes leave them undecided.
	Targets   int `json:"targets"`
	Checked   int `json:"checked"`
	Undecided int `json:"undecided"`

	Abstains bool `json:"abstains,omitempty"`

	// CutOff is the result of [Group.IsCutOff].
	CutOff bool `json:"cut_off,omitempty"`

	// Writes counts the keys that were written since the start.
	Writes   uint64   `json:"writes"`
	Problems []string `json:"problems,omitempty"`

	// Missing has the directors that have left etcd without stopping cleanly.
	Missing []string `json:"missing,omitempty"`

	// Stopped says when each director that is still expected back has left etcd cleanly.
	Stopped map[string]time.Time `json:"-"`

	// PeerVIPs has the VIPs that the Peers have last said they declare, except for link-local ones.
	PeerVIPs []string `json:"peer_vips,omitempty"`

	// VIPReports has an element for each other director, except for those that are Missing.
	VIPReports []VIPReport `json:"-"`

	// Listen is the TCP and UDP address for Peers, or zero if the director does not listen. Both are empty with etcd.
	Listen netip.AddrPort `json:"listen,omitzero"`
	Peers  []Peer         `json:"peers,omitempty"`

	// Differences says what would change for the clients in a failover between this director and its Peers.
	Differences []Difference `json:"differences,omitempty"`
}

// A Director is a present member of the group, with the jobs that it leads.
type Director struct {
	Name     string   `json:"name"`
	Version  string   `json:"version"`
	Abstains bool     `json:"abstains,omitempty"`
	Leads    []string `json:"leads,omitempty"`
}

// Status returns the state of the group, or nil if nothing is shared.
func (g *Group) Status() *Status {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.spec == nil {
		return nil
	}
	if g.pair != nil {
		return g.pair.status()
	}
	s := &Status{
		Name:       g.Name,
		Directors:  g.presentDirectors(),
		Abstains:   g.abstains,
		CutOff:     g.isCutOff(),
		Writes:     g.writes,
		Problems:   g.problems(),
		Missing:    g.missing(),
		Stopped:    g.expectedBack(),
		VIPReports: g.vipReports(),
	}
	for i := range g.buckets {
		for _, t := range g.buckets[i].targets {
			s.countTarget(t.verdict)
		}
	}
	return s
}

func (s *Status) countTarget(v Verdict) {
	s.Targets++
	if !v.Spared {
		s.Checked++
	}
	if v.Vote == nil {
		s.Undecided++
	}
}

// presentDirectors never returns nil, which would be null in JSON.
func (g *Group) presentDirectors() []Director {
	jobsOf := map[string][]string{}
	for _, job := range slices.Sorted(maps.Keys(g.leaders)) {
		name := leaderName(g.leaders[job])
		jobsOf[name] = append(jobsOf[name], textfmt.OneLine(job))
	}
	directors := []Director{}
	for _, name := range g.names {
		d := g.directors[name]
		directors = append(directors, Director{
			Name:     name,
			Version:  textfmt.OneLine(d.Version),
			Abstains: d.Abstains,
			Leads:    jobsOf[name],
		})
	}
	return directors
}

func (g *Group) problems() (all []string) {
	switch {
	case g.isNameTaken():
		return []string{fmt.Sprintf("another director is called %s, or this one was killed less than %v ago; "+
			"give each its own name with --director", g.Name, g.spec.Lease)}
	case !g.isMember():
		return []string{"this director checks and decides alone: " + cmp.Or(g.failure, "waiting for etcd")}
	}
	for _, name := range g.names {
		d := g.directors[name]
		if d.Abstains {
			all = append(all, name+" abstains: most servers do not respond to it")
		}
		if d.Outvoted {
			all = append(all, name+" "+outvotedProblem)
		}
		if d.Observers != g.spec.Observers || d.DownIf != g.spec.DownIf {
			all = append(all, fmt.Sprintf("%s has observers = %d, down_if = %d; give all directors the same",
				name, d.Observers, d.DownIf))
		}
	}
	hasWiderFault := g.abstains || g.isOutvoted || g.isCutOff()
	if g.counts[Lost] > 0 && !hasWiderFault {
		all = append(all, g.Name+" gets no response from a server that the other directors reach, "+
			"so its clients there may fail; luavs status shows the votes")
	}
	return all
}
